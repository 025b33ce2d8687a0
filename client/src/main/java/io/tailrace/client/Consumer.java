// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.RawRecords.Origin;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.errors.RecordDeserializationException.DeserializationExceptionOrigin;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads committed records. Each stream fetches as fast as its subscriber requests items, and buffers at most one response per
 * broker, still compressed. A slow subscriber costs nothing, and one that requests nothing for an hour stays in its group.
 *
 * <p>Cancel a stream to end it. A stream waits for unreachable brokers without a time limit, and logs when it loses and regains
 * one. It fails with the broker's message on a permanent error, and with the record's position if a record cannot be read. Safe
 * from any thread, if the deserializers are.
 */
public final class Consumer<K, V> {

    private static final Logger log = LoggerFactory.getLogger(Consumer.class);

    private static final int TRANSACTED = 256;
    private static final long DECODER_PAUSE_MS = 1_000;

    private final Vertx vertx;
    private final Bridge bridge;
    private final Brokers brokers;
    private final Lifecycle lifecycle;
    private final ClientOptions options;
    private final RecordDecoder<K, V> records;

    Consumer(
            Vertx vertx,
            Bridge bridge,
            Brokers brokers,
            Lifecycle lifecycle,
            ClientOptions options,
            RecordDecoder<K, V> records) {
        this.vertx = vertx;
        this.bridge = bridge;
        this.brokers = brokers;
        this.lifecycle = lifecycle;
        this.options = options;
        this.records = records;
    }

    /**
     * Returns a consumer that skips unreadable records, where this one's streams fail. In a group, skipped records count as acknowledged.
     *
     * @param onSkip receives each failure first. A {@link RecordDeserializationException} has the record's bytes, for a dead letter. A {@link
     *     org.apache.kafka.common.errors.CorruptRecordException} stands for a corrupt batch in the broker's log. It may be called on an event
     *     loop, which must not be blocked
     */
    public Consumer<K, V> skipUnreadable(java.util.function.Consumer<? super KafkaException> onSkip) {
        return new Consumer<>(vertx, bridge, brokers, lifecycle, options, records.skipping(onSkip));
    }

    /**
     * Returns a consumer whose values come from an asynchronous decoder, such as one that fetches schemas from a registry.
     *
     * <pre>{@code
     * Consumer<String, Order> orders = client.consumer(strings(), new ByteArrayDeserializer())
     *         .decodeValues(registry.values(AvroRecords.reader(Order.class)));
     * }</pre>
     *
     * <p>If the decoder fails with a {@link org.apache.kafka.common.errors.RetriableException}, the consumer logs that and calls it again,
     * without a time limit. Any other failure makes the record unreadable, as a failure of a deserializer does.
     *
     * @param decoder is not called for null values, and must not block
     */
    public <W> Consumer<K, W> decodeValues(Function<? super ConsumerRecord<K, V>, ? extends Uni<W>> decoder) {
        return decoding(DeserializationExceptionOrigin.VALUE, record -> {
            Uni<W> value = record.value() == null ? Uni.createFrom().nullItem() : decoder.apply(record);
            return value.map(decoded -> AsyncRecords.with(record, record.key(), decoded));
        });
    }

    /** Like {@link #decodeValues}, for keys. */
    public <L> Consumer<L, V> decodeKeys(Function<? super ConsumerRecord<K, V>, ? extends Uni<L>> decoder) {
        return decoding(DeserializationExceptionOrigin.KEY, record -> {
            Uni<L> key = record.key() == null ? Uni.createFrom().nullItem() : decoder.apply(record);
            return key.map(decoded -> AsyncRecords.with(record, decoded, record.value()));
        });
    }

    private <L, W> Consumer<L, W> decoding(
            DeserializationExceptionOrigin part, Function<ConsumerRecord<K, V>, Uni<ConsumerRecord<L, W>>> step) {
        return new Consumer<>(
                vertx, bridge, brokers, lifecycle, options, new AsyncRecords<>(bridge, records, part, step));
    }

    /** Decodes a record of a stream, and waits while the decoder's service is down. The item is null if the record is skipped. */
    private Uni<ConsumerRecord<K, V>> decode(Context caller, RawRecord record) {
        AtomicBoolean isLogged = new AtomicBoolean();
        return records.decode(record)
                .onFailure(AsyncRecords.UnavailableException.class)
                .recoverWithUni(outage -> {
                    if (!isLogged.getAndSet(true)) {
                        log.warn(
                                "offset {} of {} waits for its decoder: {}",
                                record.offset(),
                                record.topicPartition(),
                                outage.getMessage());
                    }
                    return bridge.uni(caller, () -> lifecycle.pause(DECODER_PAUSE_MS))
                            .chain(() -> Uni.createFrom().failure(outage));
                })
                .onFailure(AsyncRecords.UnavailableException.class)
                .retry()
                .indefinitely();
    }

    /** All partitions of the topic, each in order; those too that are added while it reads. */
    public Multi<ConsumerRecord<K, V>> read(String topic, Start start) {
        return stream(reader -> offsets(reader, topic, start).map(from -> begun(() -> reader.addAll(topic, from))));
    }

    /** As {@link #read(String, Start)}, steered while it is open. */
    public Multi<ConsumerRecord<K, V>> read(String topic, Start start, Steering steering) {
        return stream(
                reader -> offsets(reader, topic, start)
                        .map(from -> begun(() -> {
                            reader.addAll(topic, from);
                            steering.begin(bridge, new OffsetLookup(brokers), reader);
                        })),
                steering);
    }

    /** As {@link #read(String, Start)}, and complete with the last record that is there when the reading begins. */
    public Multi<ConsumerRecord<K, V>> readToEnd(String topic, Start start) {
        return stream(reader -> offsets(reader, topic, start)
                .compose(from -> offsets(reader, topic, Start.latest()).map(to -> begun(() -> reader.add(from, to)))));
    }

    /** Some partitions, from these offsets on. */
    public Multi<ConsumerRecord<K, V>> read(Map<TopicPartition, Long> offsets) {
        return stream(reader -> Future.succeededFuture(begun(() -> reader.add(offsets))));
    }

    /** Waits for brokers that are away until the stream ends. */
    private Future<Map<TopicPartition, Long>> offsets(Reader reader, String topic, Start start) {
        return brokers.whileAway(() -> reader.hasEnded()
                ? Future.failedFuture(new CancellationException("the stream has ended"))
                : brokers.topic(topic, true).compose(known -> new OffsetLookup(brokers)
                        .find(
                                IntStream.range(0, known.leaders().size())
                                        .mapToObj(partition -> new TopicPartition(topic, partition))
                                        .toList(),
                                start)));
    }

    private static @Nullable Void begun(Runnable start) {
        start.run();
        return null;
    }

    private Multi<ConsumerRecord<K, V>> stream(Function<Reader, Future<Void>> begin) {
        return stream(begin, null);
    }

    private Multi<ConsumerRecord<K, V>> stream(Function<Reader, Future<Void>> begin, @Nullable Steering steering) {
        return Multi.createFrom().deferred(() -> {
            Context caller = bridge.caller();
            Reader reader = reader(Fetcher.Owner.USER);
            Multi<List<RawRecords>> portions = portions(
                            caller,
                            () -> lifecycle.open(reader, caller).compose(open -> begin.apply(reader)),
                            steering == null ? reader::next : () -> steering.fresh(reader::next))
                    .onTermination()
                    .invoke(() -> bridge.own().runOnContext(ended -> {
                        if (steering != null) {
                            steering.end();
                        }
                        reader.cancel();
                        lifecycle.ended(reader);
                    }));
            return records instanceof TypedRecords<K, V> typed
                    ? wanted(portions, steering, typed::read)
                    : wanted(portions, steering, RawRecord::copy)
                            .onItem()
                            .transformToUniAndConcatenate(record -> decode(caller, record));
        });
    }

    /** Emits the records that no seek has made stale. The reader returns null to skip one. */
    private static <T> Multi<T> wanted(
            Multi<List<RawRecords>> portions,
            @Nullable Steering steering,
            BiFunction<Origin, Record, @Nullable T> reader) {
        return new OneByOne<>(portions.map(portion -> LazyIterators.concat(
                portion,
                some -> LazyIterators.map(
                        some.all(),
                        record ->
                                steering == null || steering.wants(some.origin().partition())
                                        ? reader.apply(some.origin(), record)
                                        : null))));
    }

    private Reader reader(Fetcher.Owner owner) {
        return new Reader(vertx, brokers, options, owner, records::skips);
    }

    /**
     * Shares topics with the other members of a group, Kafka's own consumers among them (KIP-848): each partition goes to one member, and to another when that one leaves or dies. Begins where
     * the group has committed, or with the earliest record; a topic that does not exist yet is read as soon as it does.
     *
     * <p>When a partition goes to another member nothing more of it is delivered here, and the other one gets it once what this one is working on has been acknowledged and committed, or after ten seconds.
     *
     * <p>A cancelled stream commits what is acknowledged and leaves the group.
     */
    public Multi<Delivery<K, V>> join(String group, String... topics) {
        return join(Membership.of(group, topics));
    }

    /** As {@link #join(String, String...)}, with more to say: where to begin, patterns of topics, static members, the classic protocol. */
    public Multi<Delivery<K, V>> join(Membership membership) {
        return Multi.createFrom().deferred(() -> {
            Context caller = bridge.caller();
            Reader reader = reader(Fetcher.Owner.GROUP);
            GroupMember member = new GroupMember(vertx, bridge, caller, brokers, options, reader, membership);
            Multi<List<GroupMember.Delivered>> portions = portions(
                            caller,
                            () -> lifecycle.open(member, caller).map(open -> begun(() -> begin(member, membership))),
                            member::next)
                    .onTermination()
                    .call(() -> bridge.uni(caller, () -> {
                        end(membership);
                        reader.cancel();
                        return member.leave().onComplete(left -> lifecycle.ended(member));
                    }));
            if (records instanceof TypedRecords<K, V> typed) {
                return owned(
                        portions,
                        (some, raw) -> delivery(
                                member,
                                some.ledger(),
                                raw.offset(),
                                typed.read(some.records().origin(), raw)));
            }
            return owned(portions, (some, raw) -> decode(
                                    caller, RawRecord.copy(some.records().origin(), raw))
                            .map(record -> delivery(member, some.ledger(), raw.offset(), record)))
                    .onItem()
                    .transformToUniAndConcatenate(delivery -> delivery);
        });
    }

    /** Emits the records whose partitions the member still owns. The reader returns null to skip one. */
    private static <T> Multi<T> owned(
            Multi<List<GroupMember.Delivered>> portions,
            BiFunction<GroupMember.Delivered, Record, @Nullable T> reader) {
        return new OneByOne<>(portions.map(portion -> LazyIterators.concat(
                portion,
                some -> LazyIterators.map(
                        some.records().all(), record -> some.ledger().begin() ? reader.apply(some, record) : null))));
    }

    /**
     * Takes part in a share group (KIP-932): each record goes to one member, whichever is free, and to another if that one does not accept it. There may be more members than partitions; order is not kept unless the group has
     * it so. Records are locked for this stream only when it asks for some, a hundred at most of each broker.
     *
     * <pre>{@code
     * consumer.share("mailers", "mails")
     *         .onItem().transformToUni(mail -> send(mail.record())
     *                 .onItemOrFailure().transformToUni((sent, failure) -> failure == null ? mail.accept() : mail.release()))
     *         .merge(32)
     *         .subscribe().with(done -> {}, failure -> log.error("stopped", failure));
     * }</pre>
     *
     * <p>What cannot be deserialized is rejected where this consumer {@linkplain #skipUnreadable skips} it. When the stream is cancelled, others get what is open at once. Needs a broker that has share groups: Kafka 4.2, Tailrace.
     */
    public Multi<SharedRecord<K, V>> share(String group, String... topics) {
        return Multi.createFrom().deferred(() -> {
            Context caller = bridge.caller();
            SharingMember member = new SharingMember(vertx, brokers, group, List.of(topics));
            Multi<List<SharingSession.Held>> portions = portions(
                            caller, () -> lifecycle.open(member, caller).map(open -> begun(member::join)), member::next)
                    .onTermination()
                    .call(() -> bridge.uni(caller, () -> member.leave().onComplete(left -> lifecycle.ended(member))));
            if (records instanceof TypedRecords<K, V> typed) {
                return new OneByOne<>(portions.map(
                        portion -> LazyIterators.map(portion, held -> shared(held, typed.read(held.record())))));
            }
            return new OneByOne<SharingSession.Held>(portions.map(List::iterator))
                    .onItem()
                    .transformToUniAndConcatenate(
                            held -> decode(caller, held.record()).map(record -> shared(held, record)));
        });
    }

    /** @return null if the record is skipped */
    private @Nullable SharedRecord<K, V> shared(SharingSession.Held held, @Nullable ConsumerRecord<K, V> record) {
        if (record == null) {
            bridge.own().runOnContext(go -> held.say(SharingSession.REJECT, Promise.promise()));
            return null;
        }
        return new SharedRecord<>(record, held.deliveries(), held, bridge);
    }

    /**
     * Reads records as a member of the group, transforms them and writes the results exactly once. The results and the committed
     * offsets become visible together or not at all, even if a client or broker is killed.
     *
     * <pre>{@code
     * consumer.processInTransactions(Membership.of("billing", "orders"), producer,
     *                 (order, tx) -> tx.send(new ProducerRecord<>("bills", order.key(), bill(order.value()))))
     *         .subscribe().with(ended -> {}, failure -> log.error("orders are not billed any more", failure));
     * }</pre>
     *
     * <p>As {@link Processing#inTransactions}, with up to 256 records at once and in the order of their keys.
     *
     * @return completes when the client closes in order; fails with the work, or if another producer has begun with the same transactional id
     */
    public <L, W> Uni<Void> processInTransactions(
            Membership membership,
            Producer<L, W> producer,
            BiFunction<? super ConsumerRecord<K, V>, OpenTransaction<L, W>, ? extends Uni<?>> work) {
        return process(membership)
                .inParallel(TRANSACTED)
                .byKey()
                .inTransactions(producer, work)
                .run();
    }

    private void begin(GroupMember member, Membership membership) {
        if (membership.steering() != null) {
            membership.steering().begin(bridge, new OffsetLookup(brokers), member);
        }
        member.join();
    }

    private static void end(Membership membership) {
        if (membership.steering() != null) {
            membership.steering().end();
        }
    }

    /**
     * Works on the records of a topic as a member of the group, and acknowledges each when the work on it is done.
     *
     * @param work begun for each record; as with any {@code Uni}, what blocks belongs on a worker thread
     */
    public Processing<K, V> process(
            String group, String topic, Function<? super ConsumerRecord<K, V>, ? extends Uni<?>> work) {
        return process(group, List.of(topic), work);
    }

    /** As {@link #process(String, String, Function)}, with several topics. */
    public Processing<K, V> process(
            String group, List<String> topics, Function<? super ConsumerRecord<K, V>, ? extends Uni<?>> work) {
        return process(Membership.of(group, topics), work);
    }

    /** As {@link #process(String, String, Function)}, with more to say about the group. */
    public Processing<K, V> process(
            Membership membership, Function<? super ConsumerRecord<K, V>, ? extends Uni<?>> work) {
        return Processing.of(
                membership, (plan, member, each) -> new ProcessingRun<>(plan, member, each, work).run(), this::run);
    }

    /** As {@link #process(Membership)}. */
    public Processing<K, V> process(String group, String... topics) {
        return process(Membership.of(group, topics));
    }

    /** For work that is still to be given, to {@link Processing#inBatches} or {@link Processing#inTransactions}. */
    public Processing<K, V> process(Membership membership) {
        return Processing.of(membership, null, this::run);
    }

    private Uni<Void> run(Processing.Plan<K, V> plan) {
        Processing.Way<K, V> way = Objects.requireNonNull(plan.way());
        return Uni.createFrom().deferred(() -> {
            Context caller = bridge.caller();
            Reader reader = reader(Fetcher.Owner.GROUP);
            GroupMember member = new GroupMember(vertx, bridge, caller, brokers, options, reader, plan.membership());
            RecordWork<K, V> each = new RecordWork<>(
                    bridge,
                    caller,
                    records,
                    new Writer(vertx, brokers, options, lifecycle),
                    new FailureLog(plan.membership().group(), bridge.failureListeners()));
            return bridge.uni(caller, () -> lifecycle.open(member, caller).compose(open -> {
                        begin(member, plan.membership());
                        return way.run(plan, member, each);
                    }))
                    .onTermination()
                    .call(() -> bridge.uni(caller, () -> {
                        end(plan.membership());
                        return member.end().onComplete(left -> lifecycle.ended(member));
                    }));
        });
    }

    /** @return null if the record is skipped */
    private @Nullable Delivery<K, V> delivery(
            GroupMember member, AckLedger ledger, long offset, @Nullable ConsumerRecord<K, V> record) {
        if (record == null) {
            ledger.acknowledged(offset);
            return null;
        }
        return new Delivery<>(record, member, ledger);
    }

    /** Asks for the next portion when the last one has been taken. */
    private <T> Multi<List<T>> portions(Context caller, Supplier<Future<Void>> begin, Supplier<Future<List<T>>> next) {
        return bridge.uni(caller, begin).onItem().transformToMulti(begun -> Multi.createBy()
                .repeating()
                .uni(() -> bridge.uni(caller, next))
                .whilst(portion -> !portion.isEmpty()));
    }
}
