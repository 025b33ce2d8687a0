// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

/**
 * Estimates which records of a shard are still in the page cache: those of the current and the previous generation. A
 * generation ends after {@value #GENERATION_BYTES} bytes or {@value #GENERATION_MS} ms. Java cannot ask the kernel
 * without blocking, and wrongly assuming that records are not cached costs only a switch to another thread.
 */
final class RecentWrites {

    static final int GENERATION_BYTES = 64 << 20;
    static final int GENERATION_MS = 60_000;

    /** The first offset that one partition wrote in each of its last two generations. */
    static final class Tail {
        private long generation = -2;
        private long startOffset;
        private long previousStartOffset;

        /** Call this when the partition's pages were released. */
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
