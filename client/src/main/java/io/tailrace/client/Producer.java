// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import java.time.Duration;
import java.util.function.Function;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * Writes records. Each is written once and in the order in which it was sent, also if brokers fail meanwhile (KIP-98's sequence numbers, {@code acks=all}).
 *
 * <p>Records that are sent in one event-loop task, or while the previous batch is in flight, form one batch.
 *
 * <p>Safe from any thread, if the serializers are: they run on the thread that subscribes.
 */
public final class Producer<K, V> {

    static final Duration LONGEST_TRANSACTION = Duration.ofSeconds(45);

    private final Bridge bridge;
    private final Writer writer;
    private final Sending<K, V> sending;
    private final Serializer<K> keys;
    private final Serializer<V> values;
    private final Transactions transactions;
    private final Transactor transactor;

    /** Makes what brings the transactions of one id to brokers. */
    interface Transactions {

        /** @param id null for a unique one */
        Transactor of(@Nullable String id, Duration longest);
    }

    Producer(Bridge bridge, Writer writer, Serializer<K> keys, Serializer<V> values, Transactions transactions) {
        this(bridge, writer, keys, values, transactions, transactions.of(null, LONGEST_TRANSACTION));
    }

    private Producer(
            Bridge bridge,
            Writer writer,
            Serializer<K> keys,
            Serializer<V> values,
            Transactions transactions,
            Transactor transactor) {
        this.transactions = transactions;
        this.transactor = transactor;
        this.bridge = bridge;
        this.writer = writer;
        this.sending = new Sending<>(bridge, writer, this::encode);
        this.keys = keys;
        this.values = values;
    }

    /**
     * Sends for each subscriber. The partition is the record's own, else that of its key as Kafka's clients choose it, else any.
     *
     * <p>To cancel it, as {@code ifNoItem().after(...)} does, withdraws the record if it has not been sent to a broker. Else it may be written.
     *
     * @return where it was written, once all replicas in sync have it. Fails with {@link org.apache.kafka.clients.producer.BufferExhaustedException} if too much is under way, with {@link
     *     org.apache.kafka.common.errors.TimeoutException} if brokers did not confirm it in time (it may have been written), else with what the broker said
     */
    public Uni<RecordMetadata> send(ProducerRecord<K, V> record) {
        Traces traces = bridge.traces();
        return traces.isOn()
                ? Uni.createFrom().deferred(() -> traces.send(bridge.caller(), record, () -> sending.send(record)))
                : sending.send(record);
    }

    /**
     * Sends a whole stream as fast as brokers take it: asks it for more while there is room, so that an endless one is as good as a short one.
     *
     * @return how many records there were, once all replicas in sync have them. Fails with the stream, or with the first record that cannot be written, as {@link #send} does; those before it
     *     that are under way may be written nevertheless. It also fails if the client closes before the stream has ended
     */
    public Uni<Long> sendAll(Multi<ProducerRecord<K, V>> records) {
        return Uni.createFrom().deferred(() -> {
            Context caller = bridge.caller();
            StreamWriter<ProducerRecord<K, V>> stream = new StreamWriter<>(bridge.own(), caller, writer, this::encode);
            return bridge.uni(caller, () -> {
                        caller.runOnContext(begin -> records.subscribe().withSubscriber(stream));
                        return stream.end();
                    })
                    .onCancellation()
                    .invoke(stream::cancel);
        });
    }

    /**
     * Does some work in a transaction. When it completes, all that was sent in it can be read and all that was acknowledged in it is committed, at once; when it fails or is cancelled, nothing of that.
     *
     * <pre>{@code
     * producer.inTransaction(tx -> tx.send(new ProducerRecord<>("accounts", "alice", "-5"))
     *         .chain(() -> tx.send(new ProducerRecord<>("accounts", "bob", "+5"))))
     * }</pre>
     *
     * <p>The transactions of a producer run one after the other, and each takes some milliseconds more than a {@code send}: put many records into one, or use several producers. To read from a group, change and write
     * there is {@link Processing#inTransactions}, which does so.
     *
     * @return the result of the work, once the transaction is committed. If the work or the commit fails, the transaction is
     *     aborted and can be retried: each subscription starts a new one. Two failures are permanent:
     *     {@link org.apache.kafka.common.errors.ProducerFencedException}, when another producer has started with the same
     *     transactional id; and {@link org.apache.kafka.clients.consumer.CommitFailedException}, when an acknowledged record now
     *     belongs to another member or is delivered again
     */
    public <T> Uni<T> inTransaction(Function<OpenTransaction<K, V>, Uni<T>> work) {
        return inTurn(turn -> work.apply(OpenTransaction.of(bridge, turn, this::encode)));
    }

    <T> Uni<T> inTurn(Function<Transactor.Turn, Uni<T>> work) {
        return Uni.createFrom().deferred(() -> new TransactedWork(bridge, bridge.caller(), transactor).run(work));
    }

    OpenTransaction<K, V> sendingTo(OpenTransaction.Target target) {
        return new OpenTransaction<>(target, this::encode);
    }

    /** Returns the context of the producer's client, on which a turn is used. */
    Context context() {
        return bridge.own();
    }

    /**
     * The same producer, with a transactional id that survives restarts of the program. Its first transaction fences a former
     * instance and ends any transaction that was left open, which readers would otherwise wait a minute for. Group members also
     * wait if that transaction holds their offsets. So a program that reads with {@link Consumer#join} and acknowledges in
     * transactions should start with an empty transaction. {@link Processing#inTransactions} does so.
     *
     * @param id of one running instance
     * @param atMost how long a transaction may take before it is aborted; 45 seconds unless said
     */
    public Producer<K, V> withTransactions(String id, Duration atMost) {
        return new Producer<>(bridge, writer, keys, values, transactions, transactions.of(id, atMost));
    }

    private Outgoing encode(ProducerRecord<K, V> record) {
        return new Outgoing(
                record.topic(),
                record.partition(),
                record.timestamp() == null ? System.currentTimeMillis() : record.timestamp(),
                keys.serialize(record.topic(), record.headers(), record.key()),
                values.serialize(record.topic(), record.headers(), record.value()),
                record.headers().toArray());
    }
}
