// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A token with which a program acts for its owner until it expires (KIP-48). The password is not stored, but derived
 * from the id and the nodes' secret.
 *
 * <p>The metadata log stores a token as a credential with a reserved mechanism, so that every release can read it.
 *
 * @param owner the principal that the token logs in as, such as {@code User:alice}
 * @param requester the principal that created it
 * @param renewers further principals that may renew it
 * @param issuedMs in epoch milliseconds, like the other times
 * @param maxMs the latest expiry time that a renewal can set
 */
public record DelegationToken(
        String id, String owner, String requester, List<String> renewers, long issuedMs, long maxMs, long expiresMs) {

    /** The reserved mechanism name that marks a credential as a token. */
    public static final String MECHANISM = "DELEGATION-TOKEN";

    private static final int FIXED_FIELDS = 5;

    public DelegationToken {
        renewers = List.copyOf(renewers);
    }

    public DelegationToken expiring(long whenMs) {
        return new DelegationToken(id, owner, requester, renewers, issuedMs, maxMs, Math.min(whenMs, maxMs));
    }

    /** Returns true if the principal may renew and expire this token. */
    public boolean isOf(String principal) {
        return owner.equals(principal) || requester.equals(principal) || renewers.contains(principal);
    }

    /** Encodes this token as a stored credential. */
    public String text() {
        List<String> fields = new ArrayList<>(
                List.of(owner, requester, Long.toString(issuedMs), Long.toString(maxMs), Long.toString(expiresMs)));
        fields.addAll(renewers);
        return fields.stream()
                .map(field -> URLEncoder.encode(field, StandardCharsets.UTF_8))
                .collect(Collectors.joining(" "));
    }

    /** Decodes the result of {@link #text}. */
    static DelegationToken of(String id, String text) {
        List<String> fields = List.of(text.split(" ")).stream()
                .map(field -> URLDecoder.decode(field, StandardCharsets.UTF_8))
                .toList();
        return new DelegationToken(
                id,
                fields.get(0),
                fields.get(1),
                fields.subList(FIXED_FIELDS, fields.size()),
                Long.parseLong(fields.get(2)),
                Long.parseLong(fields.get(3)),
                Long.parseLong(fields.get(4)));
    }
}
