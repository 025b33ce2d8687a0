// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * With a token a program acts for its owner, until it expires (KIP-48). Its password is not kept: it follows from the id and a secret of the nodes.
 *
 * <p>In the metadata log a token is a credential, of a mechanism that no user can have: so every release reads it.
 *
 * @param owner the principal that the token logs in as, written as in {@code User:alice}
 * @param requester the principal that created it
 * @param renewers further principals that may renew it
 * @param issuedMs milliseconds since the epoch, as the others
 * @param mostMs until when it can be renewed
 */
public record DelegationToken(
        String id, String owner, String requester, List<String> renewers, long issuedMs, long mostMs, long expiresMs) {

    /** In place of a SCRAM mechanism. */
    public static final String MECHANISM = "DELEGATION-TOKEN";

    private static final int FIXED = 5;

    public DelegationToken {
        renewers = List.copyOf(renewers);
    }

    public DelegationToken expiring(long whenMs) {
        return new DelegationToken(id, owner, requester, renewers, issuedMs, mostMs, Math.min(whenMs, mostMs));
    }

    /** Whether the principal may renew and expire it. */
    public boolean isOf(String principal) {
        return owner.equals(principal) || requester.equals(principal) || renewers.contains(principal);
    }

    /** As a credential. */
    public String text() {
        List<String> fields = new ArrayList<>(
                List.of(owner, requester, Long.toString(issuedMs), Long.toString(mostMs), Long.toString(expiresMs)));
        fields.addAll(renewers);
        return fields.stream()
                .map(field -> URLEncoder.encode(field, StandardCharsets.UTF_8))
                .collect(Collectors.joining(" "));
    }

    /** What {@link #text} wrote. */
    static DelegationToken of(String id, String text) {
        List<String> fields = List.of(text.split(" ")).stream()
                .map(field -> URLDecoder.decode(field, StandardCharsets.UTF_8))
                .toList();
        return new DelegationToken(
                id,
                fields.get(0),
                fields.get(1),
                fields.subList(FIXED, fields.size()),
                Long.parseLong(fields.get(2)),
                Long.parseLong(fields.get(3)),
                Long.parseLong(fields.get(4)));
    }
}
