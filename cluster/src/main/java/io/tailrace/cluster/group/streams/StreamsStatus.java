// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

/**
 * A status that the heartbeat response reports to a member.
 *
 * @param detail a human-readable explanation
 */
public record StreamsStatus(Code code, String detail) {

    /** Kafka's status codes. */
    public enum Code {
        STALE_TOPOLOGY(0),
        MISSING_SOURCE_TOPICS(1),
        INCORRECTLY_PARTITIONED_TOPICS(2),
        MISSING_INTERNAL_TOPICS(3),
        SHUTDOWN_APPLICATION(4),
        ASSIGNMENT_DELAYED(5);

        private final byte number;

        Code(int number) {
            this.number = (byte) number;
        }

        /** Returns the code on the wire. */
        public byte number() {
            return number;
        }
    }
}
