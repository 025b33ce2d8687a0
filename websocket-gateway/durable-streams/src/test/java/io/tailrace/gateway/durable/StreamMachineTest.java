// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static io.tailrace.gateway.durable.ModelPartition.texts;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.gateway.durable.StreamMachine.Effect;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamRequest.Producer;
import io.tailrace.protocol.durable.StreamSettings;
import io.tailrace.support.TestOptions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

final class StreamMachineTest {

    private static final String TEXT = "text/plain";

    private final ModelPartition partition = new ModelPartition();

    private static StreamRequest create(String name, String... messages) {
        return StreamRequest.create("t", name, StreamSettings.of(TEXT), texts(messages));
    }

    private static StreamRequest append(String name, String... messages) {
        return StreamRequest.append("t", name, TEXT, texts(messages));
    }

    private static StreamRequest read(String name, String offset) {
        return StreamRequest.read("t", name, offset, 0);
    }

    private static StreamRequest withTtl(String name, int seconds) {
        return StreamRequest.create("t", name, new StreamSettings(TEXT, seconds, StreamSettings.NEVER), texts("x"));
    }

    private Status head(String name) {
        return partition.ask(StreamRequest.head("t", name)).status();
    }

    @Test
    void theAppendsOfManyStreamsShareABatch() {
        IntStream.range(0, 100).forEach(i -> partition.ask(create("s" + i)));
        int before = partition.batches;
        List<StreamReply> replies = new ArrayList<>();
        IntStream.range(0, 300).forEach(i -> partition.submit(append("s" + i % 100, "m" + i), replies::add));
        partition.settle();

        assertThat(partition.batches - before).isEqualTo(1);
        assertThat(replies).hasSize(300).allMatch(reply -> reply.status() == Status.OK);
        assertThat(texts(partition.ask(read("s7", "-1")))).containsExactly("m7", "m107", "m207");
    }

    @Test
    void aWriteThatTheLogRejectsDoesNotFailTheOthersOfItsBatch() {
        partition.ask(create("a"));
        partition.ask(create("b"));
        Map<String, Status> outcomes = new HashMap<>();
        for (String message : List.of("a1", "b-bad", "a2", "b2")) {
            partition.submit(append(message.substring(0, 1), message), reply -> outcomes.put(message, reply.status()));
        }
        for (partition.poll(); !partition.pending.isEmpty(); partition.poll()) {
            var effect = partition.pending.removeFirst();
            if (effect instanceof Effect.Write<?> it
                    && Utils.utf8(it.batch().buffer()).contains("bad")) {
                partition.machine.onWriteFailed(StreamReply.error(Status.INVALID, "no"), partition.now());
            } else {
                partition.complete(effect);
            }
        }

        assertThat(outcomes)
                .isEqualTo(Map.of("a1", Status.OK, "a2", Status.OK, "b-bad", Status.INVALID, "b2", Status.OK));
        assertThat(texts(partition.ask(read("a", "-1")))).containsExactly("a1", "a2");
        assertThat(texts(partition.ask(read("b", "-1")))).containsExactly("b2");
    }

    @Test
    void aNameThatIsUsedAgainInheritsNothing() {
        partition.ask(create("s"));
        String old = partition
                .ask(append("s", "old").withProducer(new Producer("p", 5, 0)))
                .offset();
        partition.ask(StreamRequest.delete("t", "s"));
        partition.ask(create("s", "new"));
        partition.elect();

        assertThat(partition.ask(read("s", old)).status()).isEqualTo(Status.GONE);
        assertThat(partition.ask(append("s", "x").withCondition(old)).status()).isEqualTo(Status.CONDITION_FAILED);
        assertThat(partition
                        .ask(append("s", "y").withProducer(new Producer("p", 0, 0)))
                        .status())
                .isEqualTo(Status.OK);
        assertThat(texts(partition.ask(read("s", "-1")))).containsExactly("new", "y");
    }

    @Test
    void aNewLeaderKnowsAllRecentProducers() {
        partition.ask(create("s"));
        int count = StreamState.MAX_PRODUCERS;
        IntStream.range(0, count + 1)
                .forEach(i -> partition.ask(append("s", "m").withProducer(new Producer("p" + i, 0, 0))));
        IntStream.range(0, 100).forEach(i -> partition.ask(append("s", "plain")));
        partition.elect();

        for (int i = 1; i <= count; i++) {
            assertThat(partition
                            .ask(append("s", "m").withProducer(new Producer("p" + i, 0, 0)))
                            .status())
                    .isEqualTo(Status.UNCHANGED);
        }
        assertThat(partition
                        .ask(append("s", "m").withProducer(new Producer("p0", 0, 1)))
                        .status())
                .isEqualTo(Status.SEQUENCE_GAP);
        assertThat(partition.log.stream()
                        .mapToInt(Record::sizeInBytes)
                        .average()
                        .orElseThrow())
                .isLessThan(100);
    }

    @Test
    void theLastRecordOfACompactedStreamHasAllProducers() {
        partition.machine.setCompacted(true);
        assertThatEachWriteListsAll(StreamState.MAX_PRODUCERS);
    }

    @Test
    void theLastRecordOfAnyStreamHasAFewProducers() {
        assertThatEachWriteListsAll(StreamState.FEW_PRODUCERS);
    }

    private void assertThatEachWriteListsAll(int producers) {
        partition.ask(create("s"));
        List<Producer> all = new ArrayList<>();
        for (int i = 0; i < producers; i++) {
            all.add(new Producer("p" + i, 0, 0));
            for (StreamRequest write : List.of(append("s", "m").withProducer(all.getLast()), append("s", "plain"))) {
                partition.ask(write);
                assertThat(StreamState.of(partition.log.getLast()).producers()).isEqualTo(all);
            }
        }
    }

    @Test
    void aStreamThatWasSeenExpiredStaysExpired() {
        partition.ask(withTtl("asked", 10));
        partition.ask(withTtl("swept", 10));
        partition.nowMs += 10_000;
        assertThat(head("asked")).isEqualTo(Status.NOT_FOUND);
        partition.machine.onSweep(partition.now());
        partition.settle();
        partition.elect();

        assertThat(List.of(head("asked"), head("swept"))).containsOnly(Status.NOT_FOUND);
    }

    @Test
    void aReadRenewsTheLifetimeOfAStreamThatIsThenEvicted() {
        partition.cacheBytes = 0;
        partition.ask(withTtl("s", 10));
        partition.nowMs += 9_000;
        partition.ask(read("s", "-1"));
        partition.nowMs += 9_000;
        assertThat(head("s")).isEqualTo(Status.OK);
        partition.nowMs += 1_000;
        assertThat(head("s")).isEqualTo(Status.NOT_FOUND);
    }

    @Test
    void theUseOfOtherStreamsDoesNotRenewAnEvictedOne() {
        partition.cacheBytes = 0;
        partition.ask(withTtl("idle", 10));
        for (int second = 0; second < 10; second++) {
            partition.nowMs += 1_000;
            partition.ask(withTtl("busy" + second, 10));
        }
        assertThat(head("idle")).isEqualTo(Status.NOT_FOUND);
    }

    @Test
    void aWaitingReaderKeepsItsStreamAndLearnsOfItsDeletion() {
        String end = partition.ask(withTtl("s", 1)).offset();
        List<StreamReply> replies = new ArrayList<>();
        partition.submit(StreamRequest.read("t", "s", end, 20_000), replies::add);
        partition.nowMs += 5_000;
        partition.machine.onTick(partition.now());
        assertThat(head("s")).isEqualTo(Status.OK);
        assertThat(replies).isEmpty();

        partition.ask(StreamRequest.delete("t", "s"));
        assertThat(replies).extracting(StreamReply::status).containsExactly(Status.NOT_FOUND);
    }

    @Test
    void aFailedLookUpIsNotAMissingStream() {
        partition.ask(create("s", "x"));
        partition.elect();
        List<StreamReply> replies = new ArrayList<>();
        partition.submit(read("s", "-1"), replies::add);
        partition.submit(create("s", "again"), replies::add);
        partition.poll();
        partition.complete(partition.pending.removeFirst());
        partition.poll();
        assertThat(partition.pending.removeFirst()).isInstanceOf(Effect.Load.class);
        partition.machine.onLoadFailed("s", "the index is being built");
        partition.settle();

        assertThat(replies).extracting(StreamReply::status).containsExactly(Status.UNAVAILABLE, Status.UNAVAILABLE);
        assertThat(texts(partition.ask(read("s", "-1")))).containsExactly("x");
    }

    @Test
    void theCacheStaysWithinItsLimit() {
        partition.cacheBytes = 20_000;
        for (int i = 0; i < 1_000; i++) {
            partition.ask(create("s" + i, "m" + i).withClose(true));
            assertThat(partition.machine.cacheBytes()).isLessThanOrEqualTo(20_000);
            assertThat(partition.machine.hasRequests()).isFalse();
        }
        assertThat(texts(partition.ask(read("s0", "-1")))).containsExactly("m0");
    }

    /** Producers, readers and the writers of a counter continue through evictions, failed writes and elections. */
    @Test
    void everyWriteIsReadOnceAndNoIncrementIsLost() {
        for (long seed : TestOptions.seeds(30).toArray()) {
            try {
                new Scenario(new Random(seed)).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("-Dtailrace.seed=" + seed, e);
            }
        }
    }

    private static final class Scenario {

        private static final int STREAMS = 2;
        private static final int PRODUCERS = 5;
        private static final int WRITES = 12;

        private final Random random;
        private final ModelPartition partition = new ModelPartition();
        private final Map<String, List<String>> received = new HashMap<>();
        private int finished;

        Scenario(Random random) {
            this.random = random;
        }

        void run() {
            partition.cacheBytes = random.nextInt(3) * 3_000L;
            partition.ask(create("counter", "0"));
            for (int stream = 0; stream < STREAMS; stream++) {
                partition.ask(create("s" + stream));
                follow("s" + stream, "-1");
            }
            for (int id = 0; id < PRODUCERS; id++) {
                increment("p" + id, 0);
                for (int stream = 0; stream < STREAMS; stream++) {
                    produce("s" + stream, "p" + id, 0);
                }
            }
            for (int steps = 0; finished < PRODUCERS * (STREAMS + 1); steps++) {
                assertThat(steps).as("steps").isLessThan(200_000);
                step();
            }
            partition.settle();
            check();
        }

        private void step() {
            partition.poll();
            int dice = random.nextInt(100);
            if (dice < 10) {
                partition.committed = partition.log.size();
            } else if (dice < 13) {
                partition.nowMs += 1_000;
                partition.machine.onTick(partition.now());
            } else if (!partition.pending.isEmpty()) {
                var effect = partition.pending.remove(random.nextInt(partition.pending.size()));
                if (effect instanceof Effect.Write<?> write && dice < 40) {
                    fail(write.batch());
                } else if (effect instanceof Effect.Load<?> load && dice < 20) {
                    partition.machine.onLoadFailed(load.name(), "partial");
                } else {
                    partition.complete(effect);
                }
            }
        }

        private void fail(MemoryRecords batch) {
            int how = random.nextInt(3);
            if (how > 0 && random.nextBoolean()) {
                partition.append(batch); // it is committed later
            }
            if (how == 2) {
                partition.elect();
            } else {
                partition.machine.onWriteFailed(
                        StreamReply.error(how == 0 ? Status.UNAVAILABLE : Status.UNKNOWN, ""), partition.now());
            }
        }

        private void send(StreamRequest request, Consumer<StreamReply> onReply) {
            partition.submit(request, reply -> {
                if (reply.status() == Status.UNAVAILABLE || reply.status() == Status.UNKNOWN) {
                    send(request, onReply);
                } else {
                    onReply.accept(reply);
                }
            });
        }

        private void produce(String name, String id, int seq) {
            if (seq == WRITES) {
                finished++;
                return;
            }
            send(append(name, sent(id, seq).toArray(String[]::new)).withProducer(new Producer(id, 0, seq)), reply -> {
                assertThat(reply.status()).isIn(Status.OK, Status.UNCHANGED);
                assertThat(StreamOffset.parse(reply.offset()).logOffset()).isLessThanOrEqualTo(partition.committed);
                produce(name, id, seq + 1);
            });
        }

        private static List<String> sent(String id, int seq) {
            return seq % 3 == 0 ? List.of(id + ":" + seq + "a", id + ":" + seq + "b") : List.of(id + ":" + seq);
        }

        private void follow(String name, String offset) {
            send(StreamRequest.read("t", name, offset, 2_000), reply -> {
                assertThat(reply.status()).isEqualTo(Status.OK);
                received.computeIfAbsent(name, any -> new ArrayList<>()).addAll(texts(reply));
                follow(name, reply.offset());
            });
        }

        private void increment(String id, int seq) {
            if (seq == WRITES) {
                finished++;
                return;
            }
            send(read("counter", StreamRequest.LAST), last -> {
                String next = Integer.toString(Integer.parseInt(texts(last).getFirst()) + 1);
                send(
                        append("counter", next).withCondition(last.offset()).withProducer(new Producer(id, 0, seq)),
                        reply -> {
                            assertThat(reply.status()).isIn(Status.OK, Status.UNCHANGED, Status.CONDITION_FAILED);
                            increment(id, reply.status().isSuccess() ? seq + 1 : seq);
                        });
            });
        }

        private void check() {
            assertThat(texts(partition.ask(read("counter", "-1"))))
                    .isEqualTo(IntStream.rangeClosed(0, PRODUCERS * WRITES)
                            .mapToObj(Integer::toString)
                            .toList());
            assertThat(received).hasSize(STREAMS);
            received.forEach((name, messages) -> {
                assertThat(messages)
                        .isEqualTo(partition.messages(name, 0, partition.log.size()).stream()
                                .map(it -> Utils.utf8(it.value()))
                                .toList());
                IntStream.range(0, PRODUCERS).mapToObj(id -> "p" + id).forEach(id -> assertThat(
                                messages.stream().filter(it -> it.startsWith(id)))
                        .containsExactlyElementsOf(IntStream.range(0, WRITES)
                                .boxed()
                                .flatMap(seq -> sent(id, seq).stream())
                                .toList()));
            });
        }
    }
}
