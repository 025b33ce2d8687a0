// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

/**
 * Makes a shard answer the {@link Read} that waits at this gate now, with the records that it has. The reply is empty and
 * immediate. A gate without a waiting read is no error.
 */
public record ReleaseRead(ReadGate gate) implements LogRequest<ReleaseRead.Reply> {

    public record Reply() {
        public static final Reply DONE = new Reply();
    }
}
