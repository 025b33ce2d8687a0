// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

/** The end of a partition's readable records, as far as a replica knows it. */
public sealed interface LogEnd {

    /** No readable record had this offset or a higher one when the read began. */
    record Exact(long offset) implements LogEnd {}

    /** The replica has the records below this offset, and cannot tell whether more exist. */
    record AtLeast(long offset) implements LogEnd {}

    LogEnd ZERO = new Exact(0);

    long offset();

    static LogEnd of(long offset, boolean isUnknown) {
        return isUnknown ? new AtLeast(offset) : new Exact(offset);
    }

    default boolean isUnknown() {
        return this instanceof AtLeast;
    }

    /** Returns true if a reader at this position need not wait for this end. Only a later read can pass an unknown end. */
    default boolean isReachedAt(long position) {
        return isUnknown() ? position > offset() : position >= offset();
    }

    /** Returns the end that a reader reaches last. */
    default LogEnd max(LogEnd other) {
        return other.isReachedAt(offset()) ? this : other;
    }

    /** Returns the offset for a message to another node. The receiver, also one of 0.8.0, subtracts one if the flag beside it is set. */
    static long toWire(long offset, boolean isUnknown) {
        return isUnknown ? offset + 1 : offset;
    }

    /** Reverses {@link #toWire}. */
    static long fromWire(long offset, boolean isUnknown) {
        return isUnknown ? offset - 1 : offset;
    }
}
