// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.internal.consume.AckLedger;
import io.tailrace.client.internal.consume.FetchBuffer;
import io.tailrace.client.internal.consume.FetchBuffer.Part;
import io.tailrace.client.internal.consume.FinishedOffsets;
import io.tailrace.client.internal.consume.PartitionCursor;
import io.tailrace.client.internal.records.PackedRecords;
import io.tailrace.client.internal.records.RawRecord;
import io.tailrace.client.internal.records.RawRecords;
import io.tailrace.support.TestOptions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/**
 * Two members share partitions, in any order of responses, demand, work, failures, pauses, commits, rebalances, closes and crashes. No member
 * gets a record of another member's partition, and keys keep their order. Only processed records are committed, and timely acknowledgements
 * are committed before another member begins. Once the faults end, all records are processed and committed.
 */
class GroupScheduleTest {

    private static final int SEEDS = 300;
    private static final int STEPS = 400;
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 40;
    private static final int KEYS = 4;

    @Test
    void noScheduleStopsDeliveryOrDeliversAfterARevokeOrLosesAnAcknowledgement() {
        for (long seed : TestOptions.seeds(SEEDS).toArray()) {
            try {
                Group group = new Group(new Random(seed));
                for (int step = 0; step < STEPS; step++) {
                    group.step();
                }
                group.calmDown();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("-Dtailrace.seed=" + seed, e);
            }
        }
    }

    private static final class Member {

        private final FetchBuffer arrived = new FetchBuffer();
        private final Map<TopicPartition, PartitionCursor> cursors = new HashMap<>();
        private final Map<TopicPartition, AckLedger> ledgers = new HashMap<>();
        private final Schedule schedule = new Schedule(
                record -> List.of(record.partition(), (int) record.offset() % KEYS), FinishedOffsets.MAX_BITS);
        private final Map<TopicPartition, Schedule.Partition> scheduled = new HashMap<>();
        private final List<Schedule.Batch> inWork = new ArrayList<>();
    }

    private static final class Group {

        private final Random random;
        private final Member[] members = {new Member(), new Member()};

        /** They have closed, and may have work to finish. */
        private final List<Member> leavers = new ArrayList<>();

        private final Member[] owner = new Member[PARTITIONS];
        private final boolean[] isMoving = new boolean[PARTITIONS];
        private final long[] committed = new long[PARTITIONS];
        private final boolean[][] isDone = new boolean[PARTITIONS][RECORDS + 1];

        /** By the member that has the partition. */
        private final boolean[][] isAcknowledged = new boolean[PARTITIONS][RECORDS + 1];

        Group(Random random) {
            this.random = random;
            for (int partition = 0; partition < PARTITIONS; partition++) {
                take(partition);
            }
        }

        private static TopicPartition key(int partition) {
            return new TopicPartition("t", partition);
        }

        /** One of the members begins where the group has come to. */
        private void take(int partition) {
            Member member = members[random.nextInt(2)];
            owner[partition] = member;
            isMoving[partition] = false;
            Arrays.fill(isAcknowledged[partition], false);
            member.cursors.put(
                    key(partition), new PartitionCursor(key(partition), committed[partition], Long.MAX_VALUE));
            member.ledgers.put(key(partition), new AckLedger(committed[partition]));
            var earlier =
                    member.scheduled.put(key(partition), new Schedule.Partition(member.ledgers.get(key(partition))));
            if (earlier != null) {
                member.schedule.drop(earlier);
            }
        }

        void step() {
            int partition = random.nextInt(PARTITIONS);
            int index = random.nextInt(2);
            Member member = members[index];
            switch (random.nextInt(42)) {
                case 0 -> giveBack(partition);
                case 1 -> crash(index);
                case 2 -> close(index, random.nextBoolean());
                case 3 -> fail(index);
                case 4, 5 -> pause(member, partition, true);
                case 6, 7, 8 -> pause(member, partition, false);
                case 9, 10 -> commit(member);
                case 11, 12, 13, 14, 15, 16 -> response(member);
                case 17, 18, 19, 20, 21, 22 -> demand(member);
                case 23, 24, 25 -> leavers.forEach(this::finish);
                default -> finish(member);
            }
        }

        private void response(Member member) {
            int node = random.nextInt(2);
            ArrayDeque<Part> parts = new ArrayDeque<>();
            for (PartitionCursor cursor : member.cursors.values()) {
                if (cursor.partition.partition() % 2 == node
                        && !cursor.isBusy
                        && !cursor.isPaused
                        && !member.arrived.isFrom(node)
                        && cursor.offset < RECORDS) {
                    cursor.isBusy = true;
                    long end = Math.min(RECORDS, cursor.offset + 1 + random.nextInt(15));
                    MemoryRecords records = MemoryRecords.withRecords(
                            cursor.offset,
                            Compression.NONE,
                            LongStream.range(cursor.offset, end)
                                    .mapToObj(offset -> new SimpleRecord(new byte[10]))
                                    .toArray(SimpleRecord[]::new));
                    parts.add(new Part(
                            cursor,
                            new PackedRecords(cursor.partition, cursor.offset, cursor.endOffset, records, List.of())));
                }
            }
            if (!parts.isEmpty()) {
                member.arrived.add(node, parts);
            }
        }

        private void demand(Member member) {
            List<RawRecords> portion = new ArrayList<>();
            member.arrived.take(1 + random.nextInt(300), failure -> false, portion);
            for (RawRecords some : portion) {
                int partition = some.origin().partition().partition();
                AckLedger ledger = member.ledgers.get(key(partition));
                assertThat(ledger).as("owner of %s", some).isNotNull();
                ledger.delivered(some.all());
                for (Record record : some.all()) {
                    member.schedule.add(member.scheduled.get(key(partition)), RawRecord.of(some.origin(), record));
                }
            }
            begin(member);
        }

        private void begin(Member member) {
            while (member.inWork.size() < 5 && member.schedule.available() > 0) {
                var job = member.schedule.take(1);
                if (!job.items().get(0).ledger().begin()) {
                    member.schedule.remove(job.items().get(0));
                    member.schedule.release(job.lanes());
                    continue;
                }
                int partition = job.items().get(0).record.partition();
                int offset = (int) job.items().get(0).record.offset();
                assertThat(owner[partition])
                        .as("who has partition %d", partition)
                        .isSameAs(member);
                assertThat(offset < KEYS || isDone[partition][offset - KEYS])
                        .as("the one before %d is done", offset)
                        .isTrue();
                member.inWork.add(job);
            }
        }

        private void finish(Member member) {
            if (!member.inWork.isEmpty()) {
                var job = member.inWork.remove(random.nextInt(member.inWork.size()));
                RawRecord record = job.items().get(0).record;
                AckLedger ledger = (AckLedger) job.items().get(0).ledger();
                boolean isInTime = member.ledgers.get(key(record.partition())) == ledger;
                isDone[record.partition()][(int) record.offset()] = true;
                if (isInTime) {
                    isAcknowledged[record.partition()][(int) record.offset()] = true;
                }
                assertThat(ledger.acknowledged(record.offset())).as("in time").isEqualTo(isInTime);
                member.schedule.remove(job.items().get(0));
                member.schedule.release(job.lanes());
                begin(member);
            }
        }

        private void commit(Member member) {
            member.ledgers.forEach((partition, ledger) -> commit(partition.partition(), ledger));
        }

        private void commit(int partition, AckLedger ledger) {
            if (ledger.isDirty()) {
                long position = ledger.position();
                for (int offset = 0; offset < position; offset++) {
                    assertThat(isDone[partition][offset])
                            .as("%d is committed", offset)
                            .isTrue();
                }
                assertThat(position).isGreaterThan(committed[partition]);
                committed[partition] = position;
                ledger.committed(position);
            }
        }

        /** Another member may have it once this one has finished its records in progress. */
        private void giveBack(int partition) {
            if (!isMoving[partition]) {
                isMoving[partition] = true;
                Member from = owner[partition];
                AckLedger ledger = from.ledgers.get(key(partition));
                drop(from, partition);
                ledger.close().onSuccess(idle -> handOver(partition, from, ledger));
            }
        }

        private void handOver(int partition, Member from, AckLedger ledger) {
            if (from.ledgers.remove(key(partition), ledger)) {
                ledger.lose();
                commit(partition, ledger);
                assertThat(isAcknowledged[partition][(int) committed[partition]])
                        .as("%d is acknowledged and not committed", committed[partition])
                        .isFalse();
                take(partition);
            }
        }

        /** Replaces a member by a new one. The old member finishes its work in progress, or runs out of time. */
        private void close(int index, boolean isPatient) {
            Member leaver = members[index];
            members[index] = new Member();
            leavers.add(leaver);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                if (owner[partition] == leaver) {
                    giveBack(partition);
                    AckLedger ledger = leaver.ledgers.get(key(partition));
                    if (!isPatient && ledger != null) {
                        handOver(partition, leaver, ledger);
                    }
                }
            }
        }

        /** Work fails for good, which ends the member; the record stays open. */
        private void fail(int index) {
            Member member = members[index];
            if (!member.inWork.isEmpty()) {
                member.inWork
                        .remove(member.inWork.size() - 1)
                        .items()
                        .get(0)
                        .ledger()
                        .giveUp();
                close(index, true);
            }
        }

        private static void drop(Member member, int partition) {
            PartitionCursor cursor = member.cursors.remove(key(partition));
            if (cursor != null) {
                cursor.isOver = true;
                member.arrived.drop(key(partition));
            }
        }

        /** Replaces a crashed member by a new one. Its partitions go to others at once. */
        private void crash(int index) {
            Member dead = members[index];
            members[index] = new Member();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                if (owner[partition] == dead) {
                    take(partition);
                }
            }
        }

        private static void pause(Member member, int partition, boolean now) {
            PartitionCursor cursor = member.cursors.get(key(partition));
            if (cursor != null) {
                cursor.isPaused = now;
                if (!now) {
                    member.arrived.resume(key(partition));
                }
            }
        }

        void calmDown() {
            for (Member leaver : leavers) {
                while (!leaver.inWork.isEmpty()) {
                    finish(leaver);
                }
            }
            for (int round = 0; round < PARTITIONS * RECORDS; round++) {
                for (Member member : members) {
                    for (int partition = 0; partition < PARTITIONS; partition++) {
                        pause(member, partition, false);
                    }
                    response(member);
                    demand(member);
                    while (!member.inWork.isEmpty()) {
                        finish(member);
                    }
                }
            }
            for (Member member : members) {
                commit(member);
            }
            assertThat(committed).containsOnly(RECORDS);
        }
    }
}
