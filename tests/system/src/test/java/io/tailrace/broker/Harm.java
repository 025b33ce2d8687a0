// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

/** Damage that tests cause, with the errors that report it. Which part of a node meets it first depends on timing. */
public enum Harm {
    CORRUPT_LOG(
            ": corrupt at or after offset ",
            ": corrupt segment ",
            ": the log is corrupt.",
            "a transaction marker is corrupt",
            "is corrupt; its coordinator serves no requests",
            "the log cannot be loaded here",
            ": cannot be compacted",
            ": cannot be read for a follower",
            " is offline"),
    REMOVED_SEGMENTS(
            "segments were removed from the log here",
            "needs another replica's copy",
            ": the log is corrupt.",
            "are neither in the remote store nor in the leader's log"),
    FULL_DISK(
            "No space left on device",
            "has no free inodes",
            "write failed, no space left",
            "the disk has no space",
            "until the disk has space",
            "The metadata log failed: the metadata log cannot be written"),
    DAMAGED_REMOTE_OBJECT("cannot be read from the remote store", "the backup continues after a gap"),
    DAMAGED_BACKUP("the backup is damaged", "backup problem: objects were damaged or missing"),
    REMOTE_STORE_AHEAD("that the metadata does not list", "the remote store is ahead of the cluster's metadata");

    private final String[] errors;

    Harm(String... errors) {
        this.errors = errors;
    }

    /** Returns a part of each error's line or stack trace. */
    public String[] errors() {
        return errors.clone();
    }
}
