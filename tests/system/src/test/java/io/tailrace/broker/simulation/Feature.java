// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

/** The features that a simulated cluster and its clients may use, besides idempotent producers, consumer groups and retention. */
enum Feature {
    RACKS,
    /** The topics want their leaders in one rack. */
    LEADER_RACKS,
    TRANSACTIONS,
    /** A compacted topic, and small segments in the internal topics. Tombstones and markers expire in both. */
    COMPACTION,
    TIERING,
    /** {@code remote.storage.secret}. */
    ENCRYPTED_TIERING,
    BACKUP,
    KEY_INDEX,
    SHARE_GROUPS,
    DURABLE_STREAMS,
    SCHEMAS,
    REVOCATIONS,
    /** Groups that commit once, so that their offsets must survive in the log. */
    IDLE_GROUPS,
    /** Records have timestamps of the past and of the future. */
    SKEWED_TIMESTAMPS
}
