// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

/** Where to begin in one partition. */
public sealed interface StartPoint {

    /** The oldest retained record. */
    record Earliest() implements StartPoint {}

    /** Only records that are written from now on. */
    record Latest() implements StartPoint {}

    /** The first record, in offset order, with this timestamp or a later one. */
    record Timestamp(long timestampMs) implements StartPoint {}

    /** An explicit offset, or the position of a resume token. */
    record At(Position position) implements StartPoint {}

    /**
     * A position in a topic that was deleted and recreated. Reading starts at the first record that is newer than the last one seen.
     *
     * @param timestampMs the timestamp of the last record seen
     */
    record AfterReplacement(Position lost, long timestampMs) implements StartPoint {}
}
