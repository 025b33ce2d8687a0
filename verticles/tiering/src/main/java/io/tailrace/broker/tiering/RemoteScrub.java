// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.protocol.time.SteadyClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Slowly reads the objects of the partitions that this node leads, so that damage is found while the bucket's versions
 * or the backup still have the records. Its position is not stored. Instead each pass starts at a random place, so that
 * restarts leave no object out forever. Use it from one Vert.x context.
 */
final class RemoteScrub {
    /** With the default sweep interval, a pass starts every week. */
    private static final int SWEEPS_PER_PASS = 28;

    private static final long BYTES_PER_MS = 1_000;

    /** A smaller object counts as this size, which limits the requests to the store. */
    private static final long MIN_OBJECT_BYTES = 100_000;

    /**
     * The maximum idle time that counts towards the rate limit. The scrub may idle for a whole tick, so a smaller value
     * would keep it below its configured rate.
     */
    private static final long MAX_BURST_MS = RemoteReader.TICK_MS;

    /** Offsets of a partition that this pass has yet to read. */
    private record Range(PartitionKey partition, long from, long toExclusive) {}

    private final TieringSettings settings;
    private final TieringDependencies dependencies;
    private final ObjectChecker checker;
    private final ArrayDeque<Range> pass = new ArrayDeque<>();
    private long nextPassMs;
    private long nextReadMs = Long.MIN_VALUE;

    RemoteScrub(TieringSettings settings, TieringDependencies dependencies, ObjectChecker checker) {
        this.settings = settings;
        this.dependencies = dependencies;
        this.checker = checker;
        this.nextPassMs = after(1);
    }

    private long after(int sweeps) {
        return SteadyClock.nowMs() + sweeps * Math.min(settings.sweepIntervalMs(), Long.MAX_VALUE / 2 / sweeps);
    }

    /** Starts to read the next object, unless a read is in flight or the rate limit is reached. */
    void tick() {
        ClusterImage image = dependencies.metadata().image();
        if (pass.isEmpty() && SteadyClock.nowMs() >= nextPassMs) {
            nextPassMs = after(SWEEPS_PER_PASS);
            plan(image);
        }
        while (SteadyClock.nowMs() >= nextReadMs && !pass.isEmpty()) {
            Range range = pass.removeFirst();
            PartitionKey key = range.partition();
            RemoteLog log = image.remote().log(key.topicId(), key.partition());
            if (log != null
                    && Math.max(range.from(), log.startOffset()) < Math.min(range.toExclusive(), log.endOffset())) {
                read(range, log, Math.max(range.from(), log.startOffset()));
            }
        }
    }

    private void plan(ClusterImage image) {
        List<Range> ranges = new ArrayList<>();
        image.remote()
                .logs()
                .forEach((topicId, logs) -> logs.forEach((index, log) -> image.topic(topicId)
                        .filter(topic -> topic.partitions().get(index).leader() == dependencies.nodeId())
                        .filter(topic -> log.startOffset() < log.endOffset())
                        .ifPresent(topic -> {
                            PartitionKey key = PartitionKey.of(topic, index);
                            long middle = ThreadLocalRandom.current().nextLong(log.startOffset(), log.endOffset());
                            ranges.add(new Range(key, middle, log.endOffset()));
                            ranges.add(new Range(key, log.startOffset(), middle));
                        })));
        Collections.shuffle(ranges, ThreadLocalRandom.current());
        pass.addAll(ranges);
    }

    private void read(Range range, RemoteLog log, long offset) {
        long startMs = Math.max(nextReadMs, SteadyClock.nowMs() - MAX_BURST_MS);
        long bytesBefore = checker.verifiedBytes();
        nextReadMs = Long.MAX_VALUE;
        checker.check(range.partition(), offset, true).onSuccess(end -> {
            // Other checks count too, so the scrub yields to them.
            nextReadMs = startMs + Math.max(MIN_OBJECT_BYTES, checker.verifiedBytes() - bytesBefore) / BYTES_PER_MS;
            // Damage is skipped, because ObjectChecker returns to it. After any other failure the object is read later.
            long next = dependencies
                    .status()
                    .health()
                    .find(range.partition(), log.generation(), offset, offset + 1)
                    .map(ObjectHealth.Damage::endOffset)
                    .orElse(end);
            pass.addLast(new Range(range.partition(), next, range.toExclusive()));
            if (next > offset) {
                tick();
            }
        });
    }
}
