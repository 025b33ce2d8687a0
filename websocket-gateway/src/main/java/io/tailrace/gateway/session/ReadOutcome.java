// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

/** The result of a read, or of the look-up of a start position. */
public sealed interface ReadOutcome<B> {

    /** @param visibleEnd the offset up to which readers can see now, exclusive */
    record Found<B>(Chunk<B> chunk, long visibleEnd) implements ReadOutcome<B> {}

    /** The log has no records after this position yet. */
    record AtEnd<B>() implements ReadOutcome<B> {}

    /** The offset is outside the log's range, {@code [logStartOffset, endOffset]}. */
    record OutOfRange<B>(long logStartOffset, long endOffset) implements ReadOutcome<B> {}

    /** The log was truncated below the position, and has other records from {@code endOffset} on. */
    record Diverged<B>(int leaderEpoch, long endOffset) implements ReadOutcome<B> {}

    /** A temporary failure, such as a missing leader, an offline disk or overload. */
    record Unavailable<B>() implements ReadOutcome<B> {}

    /** The topic was deleted. */
    record Gone<B>() implements ReadOutcome<B> {}

    /** The read did not start, as the socket had filled up in the meantime. */
    record Skipped<B>() implements ReadOutcome<B> {}
}
