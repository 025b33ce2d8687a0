// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Access rules, quotas and credentials: a part of the cluster's image. Immutable.
 *
 * @param acls the same object as in the image before if they did not change
 * @param credentials what a user's password is checked against, by user and SCRAM mechanism, in the words of {@link
 *     org.apache.kafka.common.security.scram.internals.ScramCredentialUtils}; and delegation tokens, by id
 * @param quotas by entity, then by the name of the quota
 */
public record AccessImage(
        Set<Acl> acls, Map<String, Map<String, String>> credentials, Map<QuotaEntity, Map<String, Double>> quotas) {

    /** No rule, no user and no quota. */
    public static final AccessImage EMPTY = new AccessImage(Set.of(), Map.of(), Map.of());

    /** All that there are, expired ones too. */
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

    /** Leaves out the credentials. */
    @Override
    public String toString() {
        return "AccessImage[" + acls.size() + " acls, " + credentials.size() + " users, " + quotas.size() + " quotas]";
    }
}
