// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The ACLs, quotas and credentials in the cluster image. Immutable.
 *
 * @param acls the same object as in the previous image if they did not change
 * @param credentials by user and SCRAM mechanism, in the format of
 *     {@link org.apache.kafka.common.security.scram.internals.ScramCredentialUtils}; also delegation tokens, by id
 * @param quotas by entity, then by quota name
 */
public record AccessImage(
        Set<Acl> acls, Map<String, Map<String, String>> credentials, Map<QuotaEntity, Map<String, Double>> quotas) {

    public static final AccessImage EMPTY = new AccessImage(Set.of(), Map.of(), Map.of());

    /** Returns all delegation tokens, including expired ones. */
    public List<DelegationToken> tokens() {
        return credentials.keySet().stream()
                .flatMap(id -> token(id).stream())
                .sorted(Comparator.comparing(DelegationToken::id))
                .toList();
    }

    public Optional<DelegationToken> token(String id) {
        return Optional.ofNullable(credentials.getOrDefault(id, Map.of()).get(DelegationToken.MECHANISM))
                .map(text -> DelegationToken.of(id, text));
    }

    /** Omits the credentials, so that they never reach a log. */
    @Override
    public String toString() {
        return "AccessImage[" + acls.size() + " acls, " + credentials.size() + " users, " + quotas.size() + " quotas]";
    }
}
