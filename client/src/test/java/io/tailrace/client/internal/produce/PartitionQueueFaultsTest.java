// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.internal.produce.PartitionQueue.Batch;
import io.tailrace.client.internal.produce.PartitionQueue.Failure;
import io.tailrace.client.internal.produce.PartitionQueue.Identity;
import io.tailrace.client.internal.runtime.Retries;
import io.tailrace.support.TestOptions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/**
 * Runs a queue against a model of Apache Kafka's checks, with seeded faults. The model accepts any sequence from an
 * unknown producer, and remembers only five batches. {@code -Dtailrace.seeds} sets the number of runs.
 */
final class PartitionQueueFaultsTest {

    private static final long FIRST_SEED = TestOptions.seed();
    private static final int SEEDS = TestOptions.seedCount(200);
    private static final int RECORDS = 400;
    private static final int MAX_STEPS = 1_000_000;
    private static final long DELIVERY_TIMEOUT_MS = 1_000;

    private enum Fault {
        /** The client loses a connection, whose requests may still reach the broker at any later time. */
        DISCONNECT,
        /** The client opens another connection, so that requests and responses overtake each other. */
        NEW_LEADER,
        /** The broker returns a retriable error, before or after it stores the batch. */
        RETRIABLE_ERROR,
        /** The topic's limit is below the size of a batch. */
        SMALL_LIMIT,
        /** The partition joins a new transaction. */
        NEXT_TRANSACTION,
        CANCELLATION,
        OVERSIZED_RECORD,
        INVALID_RECORD,
        DELIVERY_TIMEOUT,
        EPOCH_BUMP,
        /** The broker's state of the producer expires while the producer is idle. */
        FORGOTTEN_PRODUCER
    }

    @Test
    void writesEveryRecordOnceAndInOrderDespiteRetriableFaults() {
        run(EnumSet.range(Fault.DISCONNECT, Fault.NEXT_TRANSACTION), run -> assertThat(run.failed)
                .isEmpty());
    }

    @Test
    void anOversizedRecordFailsAlone() {
        run(EnumSet.of(Fault.OVERSIZED_RECORD, Fault.SMALL_LIMIT, Fault.NEW_LEADER), run -> {
            assertThat(run.failed.keySet()).isEqualTo(run.oversized);
            assertThat(run.identity.epoch()).isZero();
        });
    }

    @Test
    void noFaultDuplicatesOrLosesOrReordersAnAcknowledgedRecord() {
        run(EnumSet.allOf(Fault.class), run -> {});
    }

    private static void run(Set<Fault> faults, Consumer<Run> check) {
        int maxInFlight = 0;
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            Run run = new Run(new Random(seed), faults);
            try {
                run.run();
                check.accept(run);
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("-Dtailrace.seed=" + seed + " fails", failure);
            }
            maxInFlight = Math.max(maxInFlight, run.maxInFlight);
        }
        assertThat(maxInFlight).isEqualTo(PartitionQueue.MAX_IN_FLIGHT);
    }

    private record Response(Batch batch, Errors error, int offset) {}

    private record Stored(int baseSequence, int count, int offset) {}

    private static final class Link {
        final Deque<Batch> requests = new ArrayDeque<>();
        final Deque<Response> responses = new ArrayDeque<>();
        boolean isClosed;
    }

    private static final class Run {

        private final Random random;
        private final Set<Fault> faults = EnumSet.noneOf(Fault.class);
        private final int faultOdds;
        private final int limitBytes;
        private final PartitionQueue queue;
        private final List<Link> links = new ArrayList<>(List.of(new Link()));
        private final Set<Outgoing> oversized = new HashSet<>();
        private final Set<Outgoing> invalid = new HashSet<>();
        private final Set<Outgoing> cancelled = new HashSet<>();
        private final List<Outgoing> sent = new ArrayList<>();
        private final List<Outgoing> acknowledged = new ArrayList<>();
        private final Map<Outgoing, Throwable> failed = new HashMap<>();
        private Identity identity = new Identity(1, (short) 0);
        private long nowMs;
        private int inFlight;
        private int maxInFlight;

        // The broker
        private final List<Outgoing> log = new ArrayList<>();
        private final Map<Identity, Deque<Stored>> producers = new HashMap<>();
        private final Set<Identity> fenced = new HashSet<>();

        Run(Random random, Set<Fault> possible) {
            this.random = random;
            possible.stream().filter(fault -> random.nextInt(4) > 0).forEach(faults::add);
            this.faultOdds = 8 << random.nextInt(4);
            this.limitBytes = faults.contains(Fault.SMALL_LIMIT) ? 300 : 1_000;
            this.queue = new PartitionQueue(
                    new TopicPartition("t", 0),
                    500,
                    DELIVERY_TIMEOUT_MS,
                    cause -> identity = new Identity(1, (short) (identity.epoch() + 1)));
        }

        void run() {
            for (int step = 0; acknowledged.size() + failed.size() < RECORDS; step++) {
                assertThat(step).as("steps").isLessThan(MAX_STEPS);
                Link link = links.get(random.nextInt(links.size()));
                switch (random.nextInt(5)) {
                    case 0 -> addRecords();
                    case 1 -> send();
                    case 2 -> serve(link);
                    case 3 -> receive(link);
                    default -> disturb(link);
                }
                collectFailures();
            }
            links.forEach(link -> link.requests.forEach(this::append));
            assertThat(new HashSet<>(log)).as("distinct records").hasSameSizeAs(log);
            assertThat(acknowledged)
                    .isEqualTo(
                            sent.stream().filter(it -> !failed.containsKey(it)).toList());
            assertThat(log.stream().filter(it -> !failed.containsKey(it)).toList())
                    .isEqualTo(acknowledged);
            failed.forEach((record, cause) -> {
                if (cause instanceof CancellationException
                        || cause instanceof InvalidRecordException
                        || cause instanceof RecordTooLargeException) {
                    assertThat(log.contains(record))
                            .as("stored despite %s", cause)
                            .isFalse();
                }
                assertThat(!(cause instanceof RecordTooLargeException) || oversized.contains(record))
                        .isTrue();
            });
        }

        private boolean strikes(Fault fault) {
            return faults.contains(fault) && random.nextInt(faultOdds) == 0;
        }

        private void addRecords() {
            for (int i = random.nextInt(1 << random.nextInt(6)); i > 0 && sent.size() < RECORDS; i--) {
                boolean isOversized = strikes(Fault.OVERSIZED_RECORD) && random.nextInt(4) == 0;
                byte[] value = new byte[isOversized ? limitBytes : random.nextInt(100)];
                Outgoing record = new Outgoing("t", null, 0, null, value, new Header[0]);
                record.setReceipt(new Outgoing.Receipt() {
                    @Override
                    public void written(RecordMetadata where) {}

                    @Override
                    public void failed(Throwable cause) {}

                    @Override
                    public boolean isCancelled() {
                        return cancelled.contains(record);
                    }
                });
                if (isOversized) {
                    oversized.add(record);
                } else if (strikes(Fault.INVALID_RECORD) && random.nextInt(4) == 0) {
                    invalid.add(record);
                }
                sent.add(record);
                queue.add(record, false);
            }
        }

        private void send() {
            if (!queue.hasIdentity()) {
                queue.identify(identity);
            }
            for (Batch batch = queue.next(nowMs); batch != null; batch = queue.next(nowMs)) {
                if (strikes(Fault.DISCONNECT)) {
                    queue.again(batch);
                    return;
                }
                batch.sent();
                links.get(links.size() - 1).requests.add(batch);
                maxInFlight = Math.max(maxInFlight, ++inFlight);
            }
        }

        private void serve(Link link) {
            Batch batch = link.requests.poll();
            if (batch != null) {
                Response response = strikes(Fault.RETRIABLE_ERROR)
                        ? new Response(batch, Errors.NOT_ENOUGH_REPLICAS, -1)
                        : append(batch);
                if (response.error() == Errors.NONE && strikes(Fault.RETRIABLE_ERROR)) {
                    response = new Response(batch, Errors.NOT_LEADER_OR_FOLLOWER, -1);
                }
                link.responses.add(response);
            }
        }

        private Response append(Batch batch) {
            Deque<Stored> recent = producers.computeIfAbsent(batch.identity(), unknown -> new ArrayDeque<>());
            int count = batch.records().size();
            if (batch.sizeBytes() > limitBytes) {
                return new Response(batch, Errors.MESSAGE_TOO_LARGE, -1);
            }
            if (batch.records().stream().anyMatch(invalid::contains)) {
                return new Response(batch, Errors.INVALID_RECORD, -1);
            }
            if (fenced.contains(batch.identity())) {
                return new Response(batch, Errors.INVALID_PRODUCER_EPOCH, -1);
            }
            for (Stored stored : recent) {
                if (stored.baseSequence() == batch.baseSequence() && stored.count() == count) {
                    return new Response(batch, Errors.NONE, stored.offset());
                }
            }
            Stored last = recent.peekLast();
            if (last != null && batch.baseSequence() != last.baseSequence() + last.count()) {
                return new Response(batch, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, -1);
            }
            recent.add(new Stored(batch.baseSequence(), count, log.size()));
            if (recent.size() > 5) {
                recent.remove();
            }
            log.addAll(batch.records());
            return new Response(batch, Errors.NONE, log.size() - count);
        }

        private void receive(Link link) {
            Response response = link.responses.poll();
            if (response == null || link.isClosed) {
                return;
            }
            inFlight--;
            Batch batch = response.batch();
            if (Retries.isRetriable(response.error().exception())) {
                queue.again(batch);
            } else if (response.error() != Errors.NONE) {
                queue.rejected(batch, response.error(), null);
            } else if (queue.acknowledged(batch)) {
                assertThat(log.subList(
                                response.offset(),
                                response.offset() + batch.records().size()))
                        .isEqualTo(batch.records());
                acknowledged.addAll(batch.records());
            }
        }

        private void disturb(Link link) {
            if (strikes(Fault.DISCONNECT) && !link.isClosed) {
                link.isClosed = true;
                inFlight -= link.responses.size() + link.requests.size();
                link.responses.forEach(response -> queue.again(response.batch()));
                link.requests.forEach(queue::again);
                links.add(new Link());
            } else if (strikes(Fault.NEW_LEADER)) {
                links.add(new Link());
            } else if (strikes(Fault.DELIVERY_TIMEOUT)) {
                nowMs += DELIVERY_TIMEOUT_MS / 2;
            } else if (strikes(Fault.EPOCH_BUMP) && random.nextInt(4) == 0) {
                fenced.add(identity);
            } else if (strikes(Fault.CANCELLATION) && !sent.isEmpty()) {
                cancelled.addAll(sent.subList(Math.max(0, sent.size() - random.nextInt(10)), sent.size()));
            }
            links.subList(0, links.size() - 1).removeIf(old -> old.requests.isEmpty() && old.responses.isEmpty());
            boolean isIdle = acknowledged.size() + failed.size() == sent.size();
            if (isIdle && faults.contains(Fault.NEXT_TRANSACTION)) {
                queue.identifyAgain();
            }
            if (isIdle && links.size() == 1 && faults.contains(Fault.FORGOTTEN_PRODUCER)) {
                producers.clear();
            }
        }

        private void collectFailures() {
            for (Failure failure = queue.pollFailure(); failure != null; failure = queue.pollFailure()) {
                for (Outgoing record : failure.records()) {
                    assertThat(failed.put(record, failure.cause()))
                            .as("an earlier failure")
                            .isNull();
                }
            }
        }
    }
}
