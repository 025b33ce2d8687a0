// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.append;

import io.tailrace.log.AppendOrigin;
import io.tailrace.log.LogConfig;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of an append.
 *
 * @param config the topic's configuration
 * @param origin the source of the batches
 * @param nextOffset the offset for the first record; the minimum offset for replicated batches
 * @param leaderEpoch the epoch that a leader assigns; for replicated batches the maximum epoch, or -1 for any
 * @param nowMs the current time
 * @param facts the result of reading the single batch's records, or null if they were not read
 */
public record AppendTerms(
        LogConfig config,
        AppendOrigin origin,
        long nextOffset,
        int leaderEpoch,
        long nowMs,
        @Nullable RecordFacts facts) {

    public AppendTerms(LogConfig config, AppendOrigin origin, long nextOffset, int leaderEpoch, long nowMs) {
        this(config, origin, nextOffset, leaderEpoch, nowMs, null);
    }

    boolean isReplicated() {
        return origin == AppendOrigin.REPLICATION;
    }
}
