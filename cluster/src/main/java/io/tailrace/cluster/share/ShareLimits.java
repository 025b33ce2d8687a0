// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

/**
 * What holds for the records of one group; names of group configs in brackets.
 *
 * @param lockMs how long a consumer may have a record without saying anything [share.record.lock.duration.ms]
 * @param deliveries how often a record is handed out before it is given up [share.delivery.count.limit]
 * @param locks how many records of a partition may be acquired at the same time [share.partition.max.record.locks]
 * @param pauseMs how long a record that came back once waits; twice as long after each further time [share.retry.backoff.ms]
 * @param longestPauseMs [share.retry.backoff.max.ms]
 * @param deadLetters whether records that are given up go to a topic [errors.deadletterqueue.topic.name]
 */
public record ShareLimits(int lockMs, int deliveries, int locks, int pauseMs, int longestPauseMs, boolean deadLetters) {

    public static final ShareLimits DEFAULT = new ShareLimits(30_000, 5, 2_000);

    /** Without pauses and dead letters. */
    public ShareLimits(int lockMs, int deliveries, int locks) {
        this(lockMs, deliveries, locks, 0, 0, false);
    }

    public ShareLimits withDeadLetters(boolean wanted) {
        return new ShareLimits(lockMs, deliveries, locks, pauseMs, longestPauseMs, wanted);
    }

    /** The earliest time at which a record that is released now may be delivered again; 0 if there is no pause. */
    long pausedUntilMs(int times, long nowMs) {
        if (pauseMs == 0) {
            return 0;
        }
        int doublings = Math.min(30, Math.max(0, times - 1));
        return nowMs + Math.min((long) pauseMs << doublings, Math.max(pauseMs, longestPauseMs));
    }
}
