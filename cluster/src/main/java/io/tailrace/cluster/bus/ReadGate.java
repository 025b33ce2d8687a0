// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets one fetch that spans several shards of a process wait for their combined {@code minBytes}.
 *
 * <p>Each shard adds the bytes that it could return. The shard that reaches the threshold opens the gate and responds.
 * The caller then releases the other shards ({@link ReleaseRead}). Bytes are counted once, when a shard first sees
 * them. So after a truncation the fetch may be answered with fewer than {@code minBytes}, but it never waits too long.
 *
 * <p>Thread-safe. An open gate stays open.
 */
public final class ReadGate {

    private final AtomicLong missingBytes;

    /**
     * @param minBytes the bytes that must be available before the fetch is answered; with 0 or less it does not wait
     */
    public ReadGate(int minBytes) {
        this.missingBytes = new AtomicLong(minBytes);
    }

    /**
     * Counts bytes that have become available to the fetch. Returns true if the fetch now has its {@code minBytes} and
     * should be answered.
     */
    public boolean add(long bytes) {
        return (bytes == 0 ? missingBytes.get() : missingBytes.addAndGet(-bytes)) <= 0;
    }

    /**
     * Ends the fetch's wait for {@code minBytes}, because an error or a diverging epoch must reach the reader at once.
     */
    public void open() {
        missingBytes.set(Long.MIN_VALUE / 2);
    }

    public boolean isOpen() {
        return missingBytes.get() <= 0;
    }
}
