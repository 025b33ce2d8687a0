// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.append;

import io.tailrace.log.AppendOrigin;
import io.tailrace.log.LogConfig;
import org.jspecify.annotations.Nullable;

/**
 * What an append is prepared for.
 *
 * @param config of the topic
 * @param origin the source of the batches
 * @param nextOffset the offset of the first record; the least it may have when replicated
 * @param leaderEpoch stamped on what this node leads; the greatest a replicated batch may have, or -1 for any
 * @param nowMs the clock
 * @param facts what is known of the records of the one batch; null if they have not been read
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
