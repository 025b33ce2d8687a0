// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.chaos.Operation.Outcome;
import io.tailrace.broker.chaos.Operation.Send;
import io.tailrace.broker.chaos.Operation.Transaction;
import io.tailrace.broker.transaction.OneEpochProducer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteBufferSerializer;
import org.apache.kafka.common.serialization.VoidSerializer;

/**
 * Writes transactions over several partitions, and takes back one in four. The transactional id outlives the producer objects: each new one ends the
 * open transaction of its predecessor. An id whose name says so gets producers that speak the protocol with one epoch for all their transactions.
 */
final class TransactionLoop extends ClientLoop {

    static final String ONE_EPOCH = "one-epoch";

    private static final int RECORDS_MAX = 6;
    private static final int RECORD_BYTES_MAX = 1_000;
    private static final int TIMEOUT_MS = 10_000;

    /** A record of the transaction that is open. */
    private record Written(
            long sequence, TopicPartition partition, long value, long beganMs, Future<RecordMetadata> metadata) {}

    private final String bootstrap;
    private final List<TopicPartition> partitions;
    private final String transactionalId;
    private int maxPauseMs = 200;
    private volatile long lastCommittedBeganMs = -1;

    TransactionLoop(
            String bootstrap, List<TopicPartition> partitions, String transactionalId, History history, long seed) {
        super("transactions", history, seed);
        this.bootstrap = bootstrap;
        this.partitions = partitions;
        this.transactionalId = transactionalId;
    }

    /** Sets the longest pause between two transactions. Call it before {@link #start}. */
    TransactionLoop pausing(int maxMs) {
        maxPauseMs = maxMs;
        return this;
    }

    /** Returns true if a transaction that began after this time has been committed. */
    boolean hasCommittedSince(long sinceMs) {
        return lastCommittedBeganMs > sinceMs;
    }

    private static KafkaProducer<Void, ByteBuffer> producer(Map<String, Object> settings, String transactionalId) {
        Map<String, Object> config = new HashMap<>(settings);
        config.put("transactional.id", transactionalId);
        config.putIfAbsent("transaction.timeout.ms", TIMEOUT_MS);
        KafkaProducer<Void, ByteBuffer> producer =
                new KafkaProducer<>(config, new VoidSerializer(), new ByteBufferSerializer());
        return transactionalId.contains(ONE_EPOCH) ? OneEpochProducer.of(producer) : producer;
    }

    /** Ends the open transaction of the last producer with that id. */
    static void settle(String bootstrap, String transactionalId) {
        settle(ProducerLoop.config(bootstrap), transactionalId);
    }

    static void settle(Map<String, Object> config, String transactionalId) {
        try (KafkaProducer<Void, ByteBuffer> producer = producer(config, transactionalId)) {
            producer.initTransactions();
        }
    }

    @Override
    void live(long untilMs) throws Exception {
        int id = ProducerLoop.PRODUCERS.incrementAndGet();
        KafkaProducer<Void, ByteBuffer> producer =
                producer(configured(ProducerLoop.config(bootstrap)), transactionalId);
        try {
            producer.initTransactions();
            long sequence = 0;
            while (lives(untilMs)) {
                sequence += transaction(producer, id, sequence);
                rest(random.nextInt(maxPauseMs));
            }
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    /** Throws on any failure, which ends the producer. */
    private int transaction(KafkaProducer<Void, ByteBuffer> producer, int id, long sequence) throws Exception {
        producer.beginTransaction();
        List<Written> written = new ArrayList<>();
        Outcome outcome = Outcome.FAILED; // until the commit is requested
        String error = "taken back";
        try {
            int count = 1 + random.nextInt(RECORDS_MAX);
            while (written.size() < count) {
                written.add(write(producer, sequence + written.size()));
            }
            if (random.nextInt(4) == 0) {
                producer.abortTransaction();
            } else {
                outcome = Outcome.UNKNOWN;
                producer.commitTransaction();
                outcome = Outcome.OK;
                lastCommittedBeganMs = written.getFirst().beganMs();
            }
            return count;
        } catch (RuntimeException fallenOut) {
            error = fallenOut.toString();
            throw fallenOut;
        } finally {
            report(id, written, outcome, outcome == Outcome.OK ? "" : error);
        }
    }

    private Written write(KafkaProducer<Void, ByteBuffer> producer, long sequence) {
        TopicPartition to = partitions.get(random.nextInt(partitions.size()));
        long value = ProducerLoop.VALUES.incrementAndGet();
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES + random.nextInt(RECORD_BYTES_MAX));
        bytes.putLong(value).rewind();
        return new Written(
                sequence,
                to,
                value,
                history.nowMs(),
                producer.send(new ProducerRecord<>(to.topic(), to.partition(), null, bytes)));
    }

    private void report(int id, List<Written> written, Outcome outcome, String error) throws Exception {
        long endedMs = history.nowMs();
        for (Written it : written) {
            // A commit comes after all acknowledgements.
            long offset = outcome == Outcome.OK ? it.metadata().get().offset() : -1;
            history.add(new Send(
                    id, it.sequence(), it.partition(), it.value(), it.beganMs(), endedMs, outcome, offset, error));
        }
        history.add(new Transaction(
                id, endedMs, outcome, written.stream().map(Written::value).toList()));
    }
}
