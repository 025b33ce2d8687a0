// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A share-partition beside a plain table of its records, through releases, time-outs, retention, compaction and leaders that change. */
class SharePartitionPropertyTest {

    private static final int RECORDS = 300;
    private static final ShareLimits LIMITS = new ShareLimits(50, 4, 60);

    private final int[] deliveries = new int[RECORDS];
    private final boolean[] accepted = new boolean[RECORDS];
    private final Map<Integer, String> holders = new HashMap<>();
    private final Map<Integer, Long> lockedUntilMs = new HashMap<>();
    private final boolean[] seen = new boolean[RECORDS];
    private final boolean[] compacted = new boolean[RECORDS / 5];
    private int logStart;
    private long nowMs;

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 5, 8, 13, 21, 34, 55, 89, 144, 233, 377, 610, 987})
    void eachRecordIsWithOneMemberAtMostAndIsNotLost(long seed) {
        Random random = new Random(seed);
        SharePartition partition = new SharePartition(SavedShare.startingAt(0));
        SavedShare written = partition.save();
        boolean[] acceptedThen = accepted.clone();
        for (int step = 0; step < 3_000; step++) {
            String member = "m" + random.nextInt(4);
            switch (random.nextInt(12)) {
                case 0, 1, 2, 3 -> acquire(partition, member, 1 + random.nextInt(30), random.nextBoolean(), seed, step);
                case 4, 5, 6 -> acknowledge(partition, member, random, seed, step);
                case 7 -> {
                    partition.release(member, LIMITS, nowMs);
                    holders.values().removeIf(member::equals);
                }
                case 8 -> {
                    nowMs += random.nextInt(40);
                    partition.expire(LIMITS, nowMs);
                    lockedUntilMs.forEach((offset, untilMs) -> {
                        if (untilMs <= nowMs) {
                            holders.remove(offset);
                        }
                    });
                }
                case 9 -> {
                    written = partition.save();
                    acceptedThen = accepted.clone();
                }
                case 10 -> {
                    if (random.nextInt(20) == 0) {
                        logStart = Math.min(RECORDS, logStart + random.nextInt(20));
                        partition.logStartsAt(logStart);
                        holders.keySet().removeIf(offset -> offset < logStart);
                    } else {
                        compacted[random.nextInt(compacted.length)] |= random.nextInt(10) == 0;
                    }
                }
                default -> {
                    if (random.nextInt(10) == 0) {
                        partition = new SharePartition(written);
                        partition.logStartsAt(logStart);
                        holders.clear();
                        System.arraycopy(acceptedThen, 0, accepted, 0, RECORDS);
                        Arrays.fill(deliveries, -1);
                    }
                }
            }
            assertThat(partition.locked()).as("seed %s, step %s", seed, step).isEqualTo(holders.size());
        }
        drain(partition, seed);
    }

    private List<FoundBatch> log(long from) {
        List<FoundBatch> batches = new ArrayList<>();
        for (int batch = (int) from / 5; batch < compacted.length; batch++) {
            if (!compacted[batch]) {
                batches.add(new FoundBatch(batch * 5L, batch * 5L + 4, true));
            }
        }
        return batches;
    }

    private void acquire(SharePartition partition, String member, int max, boolean exact, long seed, int step) {
        long from = partition.nextOffset();
        List<FoundBatch> found = log(from);
        if (found.isEmpty()) {
            partition.archiveGap(from, RECORDS - 1);
            return;
        }
        for (AcquiredRecords part : partition.acquire(member, from, found, max, exact, LIMITS, nowMs)) {
            for (int offset = (int) part.first(); offset <= part.last(); offset++) {
                String what = "seed %s, step %s, offset %s of %s".formatted(seed, step, offset, partition);
                assertThat(holders.put(offset, member)).as(what).isNull();
                assertThat(accepted[offset]).as(what).isFalse();
                assertThat(offset).as(what).isGreaterThanOrEqualTo(logStart);
                assertThat(part.deliveries()).as(what).isBetween(1, LIMITS.deliveries());
                if (deliveries[offset] >= 0) {
                    assertThat(part.deliveries()).as(what).isEqualTo(deliveries[offset] + 1);
                }
                deliveries[offset] = part.deliveries();
                seen[offset] = true;
                lockedUntilMs.put(offset, nowMs + LIMITS.lockMs());
            }
        }
    }

    private void acknowledge(SharePartition partition, String member, Random random, long seed, int step) {
        int first = random.nextInt(RECORDS);
        int last = Math.min(RECORDS - 1, first + random.nextInt(8));
        AcknowledgeType type = AcknowledgeType.values()[random.nextInt(AcknowledgeType.values().length)];
        boolean holds = true;
        for (int offset = Math.max(first, logStart); offset <= last; offset++) {
            holds &= member.equals(holders.get(offset));
        }
        Errors said = partition.acknowledge(member, List.of(new Acknowledgement(first, last, type)), LIMITS, nowMs);
        assertThat(said)
                .as("seed %s, step %s, %s %s to %s: %s", seed, step, type, first, last, partition)
                .isEqualTo(holds ? Errors.NONE : Errors.INVALID_RECORD_STATE);
        for (int offset = first; holds && offset <= last; offset++) {
            if (type == AcknowledgeType.RENEW) {
                lockedUntilMs.put(offset, nowMs + LIMITS.lockMs());
            } else if (holders.remove(offset) != null) {
                accepted[offset] = type == AcknowledgeType.ACCEPT;
            }
        }
    }

    private void drain(SharePartition partition, long seed) {
        for (int i = 0; i < 4; i++) {
            partition.release("m" + i, LIMITS, nowMs);
        }
        holders.clear();
        for (int round = 0; round < 2_000 && partition.startOffset() < RECORDS; round++) {
            acquire(partition, "last", 50, true, seed, -round);
            holders.forEach((offset, member) -> partition.acknowledge(
                    member, List.of(new Acknowledgement(offset, offset, AcknowledgeType.ACCEPT)), LIMITS, nowMs));
            holders.clear();
        }
        assertThat(partition.startOffset()).as("seed %s: %s", seed, partition).isEqualTo(RECORDS);
        for (int offset = logStart; offset < RECORDS; offset++) {
            assertThat(seen[offset] || compacted[offset / 5])
                    .as("seed %s, offset %s", seed, offset)
                    .isTrue();
        }
    }
}
