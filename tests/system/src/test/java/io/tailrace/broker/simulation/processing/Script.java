// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.processing;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** The records and settings that a seed draws. */
final class Script {

    enum Mode {
        RECORDS,
        BATCHES,
        TRANSACTIONS,
        SHARES
    }

    enum Ordering {
        KEY,
        PARTITION,
        NONE
    }

    enum Theme {
        /** Some calls fail once or twice, and some records become dead letters. */
        FAILURES,
        /** Some calls hang, or wait in an executor beyond their timeout. */
        TIMEOUTS,
        /** Some calls take longer than a revocation waits. */
        SLOW_CALLS,
        /** Many keys of partition 0 fail until all other records are done. */
        BLOCKED_KEYS,
        /** The backlog is several times the limit of the buffer. */
        LARGE_RECORDS,
        /** Slow keys leave more gaps among the finished offsets than the metadata of a commit can hold. */
        LONG_BACKLOG
    }

    enum Fate {
        GOOD,
        FLAKY,
        POISON,
        HANGS,
        QUEUED,
        SLOW,
        BLOCKED
    }

    /** @param previous the record before this one in its lane, or null */
    record Input(
            int id,
            int partition,
            int offset,
            String key,
            int sizeBytes,
            long arrivalMs,
            int workMs,
            Fate fate,
            String lane,
            Integer previous) {}

    static final int TIMEOUT_MS = 1_000;
    static final int DEFAULT_METADATA_CHARS = 4_096;

    final Mode mode;

    /** True if a share group is read by a processing, and not by a stream. */
    final boolean processesShares;

    final Theme theme;
    final Ordering ordering;
    final int partitions;
    final int parallelism;
    final int batchSize;
    final int maxBufferedBytes;
    final int maxRecordBytes;
    final int maxMetadataChars;
    final List<Input> inputs = new ArrayList<>();
    final List<List<Input>> logs = new ArrayList<>();

    Script(long seed, SplittableRandom random) {
        mode = List.of(Mode.RECORDS, Mode.BATCHES, Mode.TRANSACTIONS, Mode.SHARES, Mode.RECORDS)
                .get((int) (seed % 5));
        processesShares = mode == Mode.SHARES && seed % 2 == 0;
        theme = mode == Mode.SHARES
                ? Theme.FAILURES
                : seed % 200 == 10 ? Theme.LONG_BACKLOG : Theme.values()[(int) (seed / 5 % 5)];
        boolean isLong = theme == Theme.LONG_BACKLOG;
        ordering = mode == Mode.SHARES
                ? Ordering.NONE
                : isLong || random.nextBoolean() ? Ordering.KEY : Ordering.values()[random.nextInt(3)];
        partitions = isLong ? 1 : random.nextInt(2, 7);
        parallelism = isLong ? 64 : mode == Mode.BATCHES ? random.nextInt(1, 5) : 1 << random.nextInt(1, 7);
        batchSize =
                mode == Mode.BATCHES || mode == Mode.TRANSACTIONS && random.nextInt(3) == 0 ? random.nextInt(2, 30) : 1;
        boolean isLarge = theme == Theme.LARGE_RECORDS;
        boolean isFullSize = isLarge && seed % 500 == 20;
        maxBufferedBytes = isLarge && !isFullSize ? random.nextInt(100_000, 200_000) : 32 << 20;
        maxRecordBytes = isFullSize ? 200_000 : isLarge ? 6_000 : 40;
        maxMetadataChars = seed % 13 == 0 && !isLong && (mode == Mode.RECORDS || mode == Mode.BATCHES)
                ? 24
                : DEFAULT_METADATA_CHARS;
        draw(isLong ? 36_000 : isFullSize ? 800 : random.nextInt(80, 300), random);
    }

    private void draw(int count, SplittableRandom random) {
        IntStream.range(0, partitions).forEach(partition -> logs.add(new ArrayList<>()));
        int keys = theme == Theme.BLOCKED_KEYS ? 200 : random.nextInt(2, 100);
        int skew = random.nextInt(1, 4);
        int maxWorkMs = random.nextInt(20, 300);
        int backlog = theme == Theme.LARGE_RECORDS || random.nextBoolean() ? count : random.nextInt(count);
        Map<String, Integer> last = new HashMap<>();
        for (int id = 0; id < count; id++) {
            int key = (int) (keys * Math.pow(random.nextDouble(), skew));
            int partition = key % partitions;
            long arrivalMs = Math.max(0, id - backlog) * 30L;
            int workMs = random.nextInt(5) == 0 ? 0 : random.nextInt(maxWorkMs);
            Fate fate = fate(random);
            if (theme == Theme.BLOCKED_KEYS) {
                partition = key % 2 == 0 ? 0 : partition;
                fate = key % 2 == 0 ? Fate.BLOCKED : Fate.GOOD;
                arrivalMs = partition == 0 ? 0 : 20_000;
            } else if (theme == Theme.LONG_BACKLOG) {
                key = id == 0 || random.nextBoolean() ? 0 : random.nextInt(1_000);
                fate = id == 0 ? Fate.SLOW : Fate.GOOD;
                arrivalMs = 0;
                workMs = 0;
            }
            String lane =
                    switch (ordering) {
                        case KEY -> "key " + key;
                        case PARTITION -> "partition " + partition;
                        case NONE -> "record " + id;
                    };
            List<Input> log = logs.get(partition);
            Input input = new Input(
                    id,
                    partition,
                    log.size(),
                    "k" + key,
                    random.nextInt(Integer.BYTES, maxRecordBytes),
                    arrivalMs,
                    workMs,
                    fate,
                    lane,
                    last.put(lane, id));
            log.add(input);
            inputs.add(input);
        }
    }

    private Fate fate(SplittableRandom random) {
        int dice = random.nextInt(100);
        return switch (theme) {
            case FAILURES -> dice < 3 ? Fate.POISON : dice < 10 ? Fate.FLAKY : Fate.GOOD;
            case TIMEOUTS -> dice < 2 ? Fate.HANGS : dice < 4 ? Fate.QUEUED : Fate.GOOD;
            case SLOW_CALLS -> dice < 2 ? Fate.SLOW : Fate.GOOD;
            default -> Fate.GOOD;
        };
    }

    /** Returns true if the record must finish although the blocked ones fail. Batches and transactions tie keys together. */
    boolean isHealthy(Input input) {
        return mode == Mode.RECORDS && ordering != Ordering.PARTITION
                ? input.fate() != Fate.BLOCKED
                : input.partition() != 0;
    }

    Input input(ByteBuffer value) {
        return inputs.get(value.getInt(value.position()));
    }

    @Override
    public String toString() {
        return "%s, %s, order %s, %d records, %d partitions, %d calls of %d"
                .formatted(mode, theme, ordering, inputs.size(), partitions, parallelism, batchSize);
    }
}
