// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.cluster.bus.PartitionKey;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Keeps uploaded records on the leader's disk until the backup has them, because it would otherwise download them from
 * the remote store. The wait is limited, so a backup that has stopped costs the disk only the writes of a few minutes.
 * Thread-safe.
 */
final class BackupHold {
    static final long MAX_WAIT_MS = 300_000;

    /**
     * @param endOffset the end of the uploaded records when the wait began
     * @param releasedEnd the offset up to which an earlier wait has timed out
     */
    private record Wait(long endOffset, long sinceMs, long releasedEnd) {}

    private final Map<PartitionKey, Wait> waits = new HashMap<>();

    /** Returns the offset from which the local records must stay. */
    synchronized long neededFrom(PartitionKey partition, long uploadedEnd, long copiedEnd, long nowMs) {
        if (copiedEnd >= uploadedEnd) {
            waits.remove(partition);
            return Long.MAX_VALUE;
        }
        Wait wait = waits.get(partition);
        if (wait == null || Math.max(copiedEnd, wait.releasedEnd) >= wait.endOffset) {
            wait = new Wait(uploadedEnd, nowMs, wait == null ? 0 : wait.releasedEnd);
        } else if (nowMs - wait.sinceMs >= MAX_WAIT_MS) {
            wait = new Wait(uploadedEnd, nowMs, wait.endOffset);
        }
        waits.put(partition, wait);
        return Math.max(copiedEnd, wait.releasedEnd);
    }

    synchronized void forgetIf(Predicate<PartitionKey> isGone) {
        waits.keySet().removeIf(isGone);
    }
}
