// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import java.util.List;
import java.util.OptionalLong;

/** Builds and parses segment file names. As in Kafka, a name is the base offset in twenty digits and a suffix. */
public final class SegmentFiles {

    public static final String LOG = ".log";
    public static final String OFFSET_INDEX = ".index";
    public static final String TIME_INDEX = ".timeindex";
    public static final String TRANSACTION_INDEX = ".txnindex";
    public static final String PRODUCER_SNAPSHOT = ".snapshot";

    /**
     * The suffixes of a segment's files. {@code .log} must come last, because compaction renames the files in this
     * order, and renaming the log commits the swap.
     */
    public static final List<String> SUFFIXES = List.of(OFFSET_INDEX, TIME_INDEX, TRANSACTION_INDEX, LOG);

    /** The suffix of a file that is scheduled for deletion. */
    public static final String DELETED = ".deleted";
    /**
     * Like {@link #DELETED}, for a segment that was compacted or cut off the end. Recovery must not take it for a sign
     * that the log's start has moved.
     */
    public static final String REPLACED = ".replaced" + DELETED;
    /** The suffix of a segment that the cleaner is writing. Recovery deletes it. */
    public static final String CLEANED = ".cleaned";
    /** The suffix of a complete cleaned segment. It replaces the segments that it covers, even after a crash. */
    public static final String SWAP = ".swap";

    private static final int DIGITS = 20;

    private SegmentFiles() {}

    public static String name(long baseOffset, String suffix) {
        String digits = Long.toString(baseOffset);
        return "0".repeat(DIGITS - digits.length()) + digits + suffix;
    }

    /** Returns the offset in a file name with this suffix, or empty for any other name. */
    public static OptionalLong offset(String name, String suffix) {
        if (name.length() != DIGITS + suffix.length() || !name.endsWith(suffix)) {
            return OptionalLong.empty();
        }
        try {
            return OptionalLong.of(Long.parseLong(name, 0, DIGITS, 10));
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }
}
