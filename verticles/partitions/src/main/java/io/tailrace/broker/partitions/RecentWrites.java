// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

/**
 * Estimates which records of a shard are still in the page cache, by assuming that recent writes are. The shard's
 * writes are divided into generations, each of which ends after {@value #GENERATION_BYTES} bytes or {@value
 * #GENERATION_MS} ms. Records of the current and the previous generation count as cached.
 *
 * <p>An estimate is used because Java cannot ask the kernel without blocking. It errs on the safe side: treating cached
 * records as uncached costs only a switch to another thread.
 */
final class RecentWrites {

    static final int GENERATION_BYTES = 64 << 20;
    static final int GENERATION_MS = 60_000;

    /**
     * The recently written end of one partition's log, which is assumed to be in the page cache. It holds the first
     * offset that the partition wrote in each of the last two periods ("generations") in which it was written.
     */
    static final class Tail {
        private long generation = -2;
        private long startOffset;
        private long previousStartOffset;

        /**
         * Stops treating the partition's recent records as cached. Call this when its pages were evicted from the page
         * cache.
         */
        void clear() {
            generation = -2;
        }
    }

    private long generation;
    private long generationBytes;
    private long generationStartMs;

    void written(Tail tail, long baseOffset, int bytes) {
        if (tail.generation != generation) {
            tail.previousStartOffset = tail.generation == generation - 1 ? tail.startOffset : baseOffset;
            tail.startOffset = baseOffset;
            tail.generation = generation;
        }
        generationBytes += bytes;
        if (generationBytes >= GENERATION_BYTES) {
            nextGeneration();
        }
    }

    void tick(long nowMs) {
        if (Math.abs(nowMs - generationStartMs) >= GENERATION_MS) {
            generationStartMs = nowMs;
            nextGeneration();
        }
    }

    private void nextGeneration() {
        generation++;
        generationBytes = 0;
    }

    boolean contains(Tail tail, long offset) {
        return tail.generation == generation
                ? offset >= tail.previousStartOffset
                : tail.generation == generation - 1 && offset >= tail.startOffset;
    }
}
