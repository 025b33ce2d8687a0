// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

/**
 * Makes a shard answer a waiting {@link Read} now, with the records that it has. The read is identified by its
 * {@link ReadGate}. The shard replies to this request at once, even if no such read is waiting.
 */
public record ReleaseRead(ReadGate gate) implements LogRequest<ReleaseRead.Reply> {

    public record Reply() {
        public static final Reply DONE = new Reply();
    }
}
