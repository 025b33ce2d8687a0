// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.util.Optional;

/**
 * The subject of a quota (KIP-13, KIP-55): a user, a client id, or both.
 *
 * @param user empty if the quota does not depend on the user; {@link #EACH} for the default quota
 * @param clientId empty or {@link #EACH} with the same meanings
 */
public record QuotaEntity(Optional<String> user, Optional<String> clientId) {

    /** Kafka's default entity, which applies to everyone without a quota of their own. */
    public static final String EACH = "";
}
