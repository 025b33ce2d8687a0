// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

/** A mistake that {@link PlantedMistakes} makes in the broker's code, to show that the simulation finds it. */
public enum Mistake {
    NONE,
    /** A leader takes written records for synced ones. */
    ACKNOWLEDGEMENT_BEFORE_SYNC,
    /** The coordinator does not retry a marker that a partition has rejected. */
    LOST_TRANSACTION_MARKER,
    /** Leaders append at any rate, as release 66cc1406 does. */
    NO_BACK_PRESSURE,
    /** With {@code acks=all}, a leader waits only for its own disk. */
    ACKNOWLEDGEMENT_BEFORE_REPLICATION,
    /** A follower takes written records for synced ones. */
    FETCH_BEFORE_SYNC,
    /** The high watermark moves below {@code min.insync.replicas}. */
    IGNORED_MIN_IN_SYNC,
    /** KIP-101: the follower of a new leader truncates to its high watermark. */
    TRUNCATION_TO_HIGH_WATERMARK,
    /** A follower does not send the epoch of its last record. */
    NO_DIVERGENCE_CHECK,
    /** KAFKA-14704: a follower takes the high watermark from a response that reports a divergence. */
    HIGH_WATERMARK_BEFORE_DIVERGENCE,
    /** KAFKA-7128: a follower joins the ISR below the start of the epoch. */
    EXPANSION_BELOW_EPOCH_START,
    /** KIP-497: a leader shrinks the ISR before the controller has. */
    SHRINK_BEFORE_COMMIT,
    /** KIP-966: the controller takes each shutdown for a clean one. */
    CRASH_TAKEN_FOR_CLEAN_STOP,
    /** A restarted node leads in the epoch of its earlier process. */
    LEADERSHIP_BEFORE_REGISTRATION,
    /** A node that replays the metadata log deletes a log because of an old image. */
    DELETION_BY_OLD_IMAGE,
    /** A corrupt log is deleted at the next image, without a report, while its replica may still be elected. */
    RECOPY_WHILE_ELIGIBLE,
    /** A leader takes the offset of a pipelined fetch for the synced one. */
    PIPELINED_FETCH_TAKEN_FOR_SYNC
}
