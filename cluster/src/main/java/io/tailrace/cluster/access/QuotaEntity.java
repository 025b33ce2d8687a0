// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.util.Optional;

/**
 * The subject of a quota (KIP-13, KIP-55): a user, a client id, or both together.
 *
 * @param user empty if it does not matter; {@link #EACH} for every one that has no quota of its own
 * @param clientId likewise
 */
public record QuotaEntity(Optional<String> user, Optional<String> clientId) {

    /** Kafka's default entity, which has no name there. */
    public static final String EACH = "";
}
