// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import java.time.Duration;

/**
 * How a {@link GroupMember} treats the work on its records.
 *
 * @param isProcessing true if the client calls the work, and so can cancel it and judge its progress
 * @param storesFinished true if commits store the {@link FinishedOffsets}
 * @param revokeTimeout how long a revoked partition waits for running work
 * @param stallTimeout how long one record may hold back its partition's offset before that is reported
 */
public record WorkTerms(boolean isProcessing, boolean storesFinished, Duration revokeTimeout, Duration stallTimeout) {

    /** The longest timeout of Kafka's protocol, about 25 days. Applications pass longer ones to mean none. */
    private static final Duration MAX_TIMEOUT = Duration.ofMillis(Integer.MAX_VALUE);

    /** The terms of a stream of deliveries. Its timeouts are also the defaults of a processing. */
    public static final WorkTerms DEFAULT = new WorkTerms(false, false, Duration.ofSeconds(10), Duration.ofMinutes(1));

    public WorkTerms {
        revokeTimeout = capped(revokeTimeout);
        stallTimeout = capped(stallTimeout);
    }

    private static Duration capped(Duration timeout) {
        return timeout.compareTo(MAX_TIMEOUT) > 0 ? MAX_TIMEOUT : timeout;
    }
}
