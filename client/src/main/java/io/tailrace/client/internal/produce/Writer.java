// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import io.tailrace.client.ClientOptions;
import io.tailrace.client.internal.net.Brokers;
import io.tailrace.client.internal.net.Brokers.TopicView;
import io.tailrace.client.internal.net.Connections;
import io.tailrace.client.internal.net.Lifecycle;
import io.tailrace.client.internal.produce.PartitionQueue.Batch;
import io.tailrace.client.internal.produce.PartitionQueue.Failure;
import io.tailrace.client.internal.runtime.ClientTrouble;
import io.tailrace.client.internal.runtime.Retries;
import io.tailrace.protocol.ClientRack;
import io.tailrace.protocol.schedule.DueTime;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Sends the records of one producer to the partition leaders. The batches that become ready in one event-loop task
 * share a request to each broker. It runs only on the client's context.
 */
public final class Writer implements Lifecycle.Part {

    private static final int PRODUCE_VERSION = 12;

    /**
     * The highest Produce version for transactions. With a higher one, brokers expect the second transaction protocol
     * (KIP-890), which this client does not use.
     */
    private static final int TRANSACTIONAL_PRODUCE_VERSION = 11;

    private static final short ACKS_ALL = -1;
    private static final int[] NO_PARTITIONS = {};
    private static final long PAUSE_MS = 50;
    private static final int BATCH_OVERHEAD_BYTES = 128;

    /** The maximum number of batches to compress in one task. Each may block the client's context for milliseconds. */
    private static final int COMPRESSED_PER_TURN = 4;

    /** The maximum size of a request with several batches. Some brokers reject requests above one megabyte. */
    private static final int REQUEST_BYTES = 1_000_000;

    /** The maximum size of the records that an inbox holds back while the writer lingers. */
    private static final long MAX_QUIET_BYTES = 256 << 10;

    private final Vertx vertx;
    private final Brokers brokers;
    private final ClientOptions options;
    private final Compression codec;
    private final Lifecycle lifecycle;
    private final IdentitySource identities;
    private final Linger linger;

    /** The queues of each topic, indexed by partition. An element is null until the partition's first record. */
    private final Map<String, @Nullable PartitionQueue[]> queues = new HashMap<>();

    private final Set<PartitionQueue> ready = new LinkedHashSet<>();

    /** The queues with a batch that waits for the end of the linger. */
    private final Set<PartitionQueue> lingering = new LinkedHashSet<>();

    /** The partition of each topic that receives records without a key, until its batch is sent. */
    private final Map<String, Integer> stickyPartitions = new HashMap<>();

    /** The topics to which a schedule was sent. Neither a retry nor a cancellation may create them as ordinary ones. */
    private final Set<String> schedulingTopics = new HashSet<>();

    private long pendingBytes;

    /** Senders that wait for buffer space, first come first served. */
    private final Deque<Runnable> waitingForRoom = new ArrayDeque<>();

    private final List<Promise<Void>> waitingForAll = new ArrayList<>();
    private boolean isRoomNotificationScheduled;
    private boolean scheduled;

    /** The reason why the writer has stopped; null while it runs. */
    private @Nullable Throwable stopped;

    public Writer(
            Vertx vertx,
            Brokers brokers,
            ClientOptions options,
            Compression codec,
            Lifecycle lifecycle,
            IdentitySource identities) {
        this.codec = codec;
        this.vertx = vertx;
        this.brokers = brokers;
        this.options = options;
        this.lifecycle = lifecycle;
        this.identities = identities;
        this.linger = new Linger(vertx, options.linger(), this::sendLingering);
    }

    public boolean hasRoomFor(Outgoing record) {
        return pendingBytes + record.sizeBytes <= options.maxPendingBytes() || pendingBytes == 0;
    }

    /** Runs the callback once after buffer space is released. Other senders may have used that space by then. */
    public void whenThereIsRoom(Runnable again) {
        waitingForRoom.add(again);
    }

    /** Returns an inbox for records that other threads send to this writer. Thread-safe. */
    Inbox newInbox(Context own, Runnable reader) {
        return new Inbox(own, linger, Math.min(MAX_QUIET_BYTES, 1 + options.maxPendingBytes() / 16), reader);
    }

    /** Sends the records that linger, because their sender has no more. */
    void endLinger() {
        linger.end();
    }

    long maxPendingBytes() {
        return options.maxPendingBytes();
    }

    /** Returns the shortest of the timeouts that a record in flight must meet. */
    long timeoutMs() {
        return Math.min(
                options.requestTimeout().toMillis(), options.deliveryTimeout().toMillis());
    }

    Lifecycle lifecycle() {
        return lifecycle;
    }

    /** Like {@link #write}, but returns the outcome as a future. */
    public Future<RecordMetadata> writeOne(Outgoing record) {
        Promise<RecordMetadata> written = Promise.promise();
        record.setReceipt(new Outgoing.Receipt() {

            @Override
            public void written(RecordMetadata where) {
                written.complete(where);
            }

            @Override
            public void failed(Throwable cause) {
                written.fail(cause);
            }
        });
        write(record);
        return written.future();
    }

    /** Queues a record. Its {@linkplain Outgoing#setReceipt receipt} gets the outcome. */
    void write(Outgoing record) {
        Throwable refusal = refusal(record);
        if (refusal != null) {
            Outgoing.Receipt receipt = record.takeReceipt();
            if (receipt != null) {
                receipt.failed(refusal);
            }
            return;
        }
        if (pendingBytes == 0) {
            lifecycle.isWriting(this);
        }
        pendingBytes += record.sizeBytes;
        if (mayLinger()) {
            linger.onRecord(pendingBytes > record.sizeBytes);
        }
        if (DueTime.isIn(record.headers) && !DeadLetters.isLetter(record.headers)) {
            schedulingTopics.add(record.topic);
        }
        Future<TopicView> topic = topic(record.topic);
        if (topic.succeeded()) {
            enqueue(record, topic.result(), true);
        } else {
            topic.onSuccess(found -> enqueue(record, found, true)).onFailure(cause -> fail(record, cause));
        }
        if (!mayLinger()) {
            linger.end();
        }
    }

    /** Returns false while a commit or a close waits, or if a wait could exhaust the buffer. */
    private boolean mayLinger() {
        return waitingForAll.isEmpty() && pendingBytes <= options.maxPendingBytes() / 2;
    }

    private Future<TopicView> topic(String name) {
        boolean isForSchedules = schedulingTopics.contains(name);
        boolean mayCreate = options.autoCreateTopicsOnWrite() && !isForSchedules;
        Future<TopicView> topic = brokers.topic(name, mayCreate);
        return topic.succeeded() || mayCreate
                ? topic
                : topic.recover(failure -> Future.failedFuture(
                        failure instanceof UnknownTopicOrPartitionException
                                ? new MissingTopicException(name, isForSchedules)
                                : failure));
    }

    private @Nullable Throwable refusal(Outgoing record) {
        // A transaction that is open when the client closes may still finish.
        Throwable closed = identities.transactionalId() == null ? lifecycle.recordsRefused() : stopped;
        if (closed != null) {
            return closed;
        }
        if (record.sizeBytes > options.maxPendingBytes()) {
            return new RecordTooLargeException("a record of %d bytes is more than maxPendingBytes, %d"
                    .formatted(record.sizeBytes, options.maxPendingBytes()));
        }
        if (pendingBytes + record.sizeBytes > options.maxPendingBytes()) {
            return new BufferExhaustedException(
                    pendingBytes + " bytes are in flight already; wait for earlier sends, or raise maxPendingBytes");
        }
        return null;
    }

    private void fail(Outgoing record, Throwable cause) {
        Outgoing.Receipt receipt = record.takeReceipt();
        if (receipt != null) {
            release(record.sizeBytes);
            try {
                // A transaction stops its writer with the failure of the application's work.
                receipt.failed(
                        stopped == null
                                ? ClientTrouble.classify(forSender(record.topic, cause))
                                : forSender(record.topic, cause));
            } finally {
                // A commit begins when the writer is idle, so its transaction must know of the failure by then.
                checkIdle();
            }
        }
    }

    /** Reports a retriable failure as a timeout, because it has outlasted all retries. A missing topic is no outage. */
    private Throwable forSender(String topic, Throwable cause) {
        if (identities.transactionalId() != null
                || !Retries.isRetriable(cause)
                || cause instanceof SendTimeoutException
                || cause instanceof UnknownTopicOrPartitionException) {
            return cause;
        }
        return new SendTimeoutException(
                "a record for %s was not confirmed within %d ms: %s"
                        .formatted(topic, options.deliveryTimeout().toMillis(), cause.getMessage()),
                cause);
    }

    private void release(int bytes) {
        pendingBytes -= bytes;
        if (!waitingForRoom.isEmpty() && !isRoomNotificationScheduled) {
            isRoomNotificationScheduled = true;
            vertx.runOnContext(go -> {
                isRoomNotificationScheduled = false;
                List<Runnable> all = List.copyOf(waitingForRoom);
                waitingForRoom.clear();
                all.forEach(Runnable::run);
            });
        }
    }

    /** A writer that lingers is not idle, because its inboxes may hold records. */
    private void checkIdle() {
        if (pendingBytes == 0 && !linger.isWaiting()) {
            lifecycle.isIdle(this);
            List<Promise<Void>> all = List.copyOf(waitingForAll);
            waitingForAll.clear();
            all.forEach(Promise::tryComplete);
        }
    }

    @Override
    public Future<Void> finish() {
        Promise<Void> done = Promise.promise();
        waitingForAll.add(done);
        linger.end();
        checkIdle();
        return done.future();
    }

    @Override
    public Future<Void> stop(Throwable cause) {
        stopped = cause;
        linger.end();
        eachQueue(queue -> {
            queue.close(cause);
            reportFailures(queue);
        });
        return Future.succeededFuture();
    }

    private void enqueue(Outgoing record, TopicView topic, boolean mayBeNew) {
        int partitions = topic.leaders().size();
        int partition = record.partition != null ? record.partition : choose(record, topic.leaders());
        if (partition >= partitions && mayBeNew) {
            brokers.forget(record.topic);
            topic(record.topic)
                    .onSuccess(newer -> enqueue(record, newer, false))
                    .onFailure(cause -> fail(record, cause));
            return;
        }
        if (partition < 0 || partition >= partitions) {
            fail(
                    record,
                    new IllegalArgumentException(
                            "%s has partitions 0 to %d, not %d".formatted(record.topic, partitions - 1, partition)));
            return;
        }
        if (stopped != null) {
            fail(record, stopped);
            return;
        }
        PartitionQueue queue = queue(record.topic, partition, partitions);
        if (queue.add(record, linger.isWaiting())) {
            if (linger.isWaiting()) {
                lingering.add(queue);
            }
            send(queue);
        }
    }

    private PartitionQueue queue(String topic, int partition, int partitions) {
        @Nullable PartitionQueue[] all = queues.get(topic);
        if (all == null || all.length <= partition) {
            all = all == null ? new PartitionQueue[partitions] : Arrays.copyOf(all, partitions);
            queues.put(topic, all);
        }
        PartitionQueue queue = all[partition];
        if (queue == null) {
            queue = new PartitionQueue(
                    new TopicPartition(topic, partition),
                    options.maxBatchBytes(),
                    options.deliveryTimeout().toMillis(),
                    identities::renounce);
            all[partition] = queue;
        }
        return queue;
    }

    private void eachQueue(Consumer<PartitionQueue> what) {
        for (@Nullable PartitionQueue[] all : queues.values()) {
            Arrays.stream(all).filter(Objects::nonNull).forEach(what);
        }
    }

    private int choose(Outgoing record, List<Integer> leaders) {
        int partitions = leaders.size();
        if (record.key != null) {
            return Utils.toPositive(Utils.murmur2(record.key)) % partitions;
        }
        Integer chosen = stickyPartitions.get(record.topic);
        if (chosen == null) {
            int[] near = options.rackAwarePartitioner()
                    ? IntStream.range(0, partitions)
                            .filter(it -> brokers.isInRack(leaders.get(it)))
                            .toArray()
                    : NO_PARTITIONS;
            ThreadLocalRandom random = ThreadLocalRandom.current();
            chosen = near.length == 0 ? random.nextInt(partitions) : near[random.nextInt(near.length)];
            stickyPartitions.put(record.topic, chosen);
        }
        return chosen;
    }

    /** Schedules a queue if it has a batch to send, together with the others that become ready in this task. */
    private void send(PartitionQueue queue) {
        if (queue.isReady() && ready.add(queue) && !scheduled) {
            scheduled = true;
            vertx.runOnContext(go -> sendReady());
        }
    }

    private void sendLingering() {
        for (PartitionQueue queue : lingering) {
            queue.endLinger();
            send(queue);
        }
        lingering.clear();
        checkIdle();
    }

    private void sendLater(PartitionQueue queue) {
        vertx.setTimer(PAUSE_MS, again -> send(queue));
    }

    private void sendReady() {
        scheduled = false;
        if (stopped != null) {
            return;
        }
        List<PartitionQueue> mine = ready.stream()
                .limit(codec.type() == CompressionType.NONE ? ready.size() : COMPRESSED_PER_TURN)
                .toList();
        mine.forEach(ready::remove);
        if (!ready.isEmpty()) {
            scheduled = true;
            vertx.setTimer(1, go -> sendReady()); // unlike runOnContext, a timer lets socket events run first
        }
        Map<Integer, Map<PartitionQueue, Batch>> byLeader = new HashMap<>();
        Map<Integer, Integer> bytes = new HashMap<>();
        for (PartitionQueue queue : mine) {
            Batch batch = next(queue);
            if (batch == null) {
                continue;
            }
            Integer leader = brokers.leader(queue.partition());
            if (leader == null) {
                queue.again(batch);
                topic(queue.partition().topic()).onComplete(known -> sendLater(queue));
            } else if (leader < 0) {
                retry(queue, batch);
            } else {
                int size = BATCH_OVERHEAD_BYTES + batch.sizeBytes();
                if (bytes.merge(leader, size, Integer::sum) > REQUEST_BYTES && byLeader.containsKey(leader)) {
                    send(leader, byLeader.remove(leader));
                    bytes.put(leader, size);
                }
                byLeader.computeIfAbsent(leader, first -> new LinkedHashMap<>()).put(queue, batch);
                send(queue); // a request has only one batch of a partition
            }
        }
        byLeader.forEach(this::send);
        if (pendingBytes > 0 && stopped == null && mayLinger()) {
            linger.onRequests();
        }
    }

    /** Returns the queue's next batch. If there is none yet, the queue is scheduled again when there is. */
    private @Nullable Batch next(PartitionQueue queue) {
        if (queue.isReady() && !queue.hasIdentity()) {
            identify(queue);
            return null;
        }
        Batch batch = queue.next(SteadyClock.nowMs());
        reportFailures(queue);
        if (batch == null || stopped != null) {
            send(queue);
            return null;
        }
        stickyPartitions.remove(queue.partition().topic(), queue.partition().partition());
        return batch;
    }

    private void identify(PartitionQueue queue) {
        identities
                .of(queue.partition())
                .onSuccess(mine -> {
                    if (!queue.hasIdentity()) {
                        queue.identify(mine);
                    }
                    send(queue);
                })
                .onFailure(failure -> {
                    if (failure instanceof UnknownTopicOrPartitionException) {
                        brokers.forget(queue.partition().topic()); // the topic may have been deleted
                    }
                    queue.abandon(failure);
                    reportFailures(queue);
                });
    }

    /** Makes each partition register with the next transaction before its first batch. */
    public void identifyAgain() {
        eachQueue(PartitionQueue::identifyAgain);
    }

    private void send(int leader, Map<PartitionQueue, Batch> batches) {
        brokers.node(leader, Connections.PRODUCE)
                .compose(connection -> {
                    batches.values().forEach(Batch::sent);
                    return connection.<ProduceResponseData>ask(
                            request(batches),
                            identities.transactionalId() == null ? PRODUCE_VERSION : TRANSACTIONAL_PRODUCE_VERSION);
                })
                .onSuccess(response -> take(response, batches))
                .onFailure(failure -> eachWhileRunning(batches, (queue, batch) -> {
                    if (Retries.isRetriable(failure)) {
                        retry(queue, batch);
                    } else {
                        queue.failed(batch, failure);
                        sendNext(queue);
                    }
                }));
    }

    /** A sender may stop the writer when it gets a result, as a transaction does that aborts. */
    private void eachWhileRunning(Map<PartitionQueue, Batch> batches, BiConsumer<PartitionQueue, Batch> action) {
        batches.forEach((queue, batch) -> {
            if (stopped == null) {
                action.accept(queue, batch);
            }
        });
    }

    private ProduceRequestData request(Map<PartitionQueue, Batch> batches) {
        ProduceRequestData request = new ProduceRequestData()
                .setTransactionalId(identities.transactionalId())
                .setAcks(ACKS_ALL)
                .setTimeoutMs(Math.toIntExact(options.requestTimeout().toMillis()));
        if (!options.rack().isEmpty()) {
            ClientRack.add(request, options.rack());
        }
        batches.forEach((queue, batch) -> {
            TopicPartition partition = queue.partition();
            TopicProduceData topic = request.topicData().find(partition.topic(), Uuid.ZERO_UUID);
            if (topic == null) {
                topic = new TopicProduceData().setName(partition.topic());
                request.topicData().add(topic);
            }
            topic.partitionData()
                    .add(new PartitionProduceData()
                            .setIndex(partition.partition())
                            .setRecords(BatchEncoder.encode(batch, codec, identities.transactionalId() != null)));
        });
        return request;
    }

    private void take(ProduceResponseData response, Map<PartitionQueue, Batch> batches) {
        Map<TopicPartition, PartitionProduceResponse> results = new HashMap<>();
        response.responses().forEach(topic -> topic.partitionResponses()
                .forEach(result -> results.put(new TopicPartition(topic.name(), result.index()), result)));
        eachWhileRunning(batches, (queue, batch) -> {
            PartitionProduceResponse result = results.get(queue.partition());
            if (result == null) {
                retry(queue, batch);
            } else {
                take(result, queue, batch);
            }
        });
    }

    private void take(PartitionProduceResponse result, PartitionQueue queue, Batch batch) {
        Errors error = Errors.forCode(result.errorCode());
        if (error == Errors.NONE || error == Errors.DUPLICATE_SEQUENCE_NUMBER) {
            if (queue.acknowledged(batch)) {
                complete(queue.partition(), result, batch.records());
            }
            sendNext(queue);
        } else if (Retries.isRetriable(error.exception())) {
            retry(queue, batch);
        } else {
            queue.rejected(batch, error, result.errorMessage());
            sendNext(queue);
        }
    }

    private void retry(PartitionQueue queue, Batch batch) {
        queue.again(batch);
        brokers.forget(queue.partition().topic());
        sendLater(queue);
    }

    private void sendNext(PartitionQueue queue) {
        reportFailures(queue);
        send(queue);
    }

    private void complete(TopicPartition partition, PartitionProduceResponse result, List<Outgoing> records) {
        for (int i = 0; i < records.size(); i++) {
            Outgoing record = records.get(i);
            Outgoing.Receipt receipt = record.takeReceipt();
            if (receipt != null) {
                release(record.sizeBytes);
                checkIdle();
                receipt.released(record.sizeBytes);
                receipt.written(new RecordMetadata(
                        partition,
                        result.baseOffset(),
                        i,
                        result.logAppendTimeMs() >= 0 ? result.logAppendTimeMs() : record.timestampMs,
                        record.key == null ? -1 : record.key.length,
                        record.value == null ? -1 : record.value.length));
            }
        }
    }

    private void reportFailures(PartitionQueue queue) {
        for (Failure failure = queue.pollFailure(); failure != null; failure = queue.pollFailure()) {
            Throwable shared = forSender(queue.partition().topic(), failure.cause());
            failure.records().forEach(record -> fail(record, shared));
        }
    }
}
