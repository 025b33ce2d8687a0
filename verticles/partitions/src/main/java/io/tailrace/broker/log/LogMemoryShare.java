// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

/**
 * For how many logs each shard has memory between uses: together they may take half of the heap. With too few, a producer that spreads over many partitions has
 * a log loaded for every batch.
 */
public final class LogMemoryShare {

    /** What a log in use takes, with one segment and one producer. */
    private static final int LOG_BYTES = 3_500;

    private static final int LEAST = 500;

    /** What a log needs to remember one producer. */
    static final int PRODUCER_BYTES = 350;

    private static final int MIN_PRODUCERS = 2_000;

    private LogMemoryShare() {}

    /** @param shards how many there are on the node, 1 or more */
    public static int ofShard(int shards) {
        return ofShard(Runtime.getRuntime().maxMemory(), shards);
    }

    static int ofShard(long heapBytes, int shards) {
        return Math.clamp(heapBytes / 2 / LOG_BYTES / shards, LEAST, Integer.MAX_VALUE);
    }

    /** Returns how many producers a shard with room for {@code logs} remembers: they may take a quarter as much, an eighth of the heap. */
    static int producersOfShard(int logs) {
        return Math.clamp((long) logs * LOG_BYTES / 4 / PRODUCER_BYTES, MIN_PRODUCERS, Integer.MAX_VALUE);
    }
}
