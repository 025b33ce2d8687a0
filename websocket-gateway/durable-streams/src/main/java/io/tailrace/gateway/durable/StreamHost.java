// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.Gate;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.durable.StreamMachine.Clocks;
import io.tailrace.gateway.durable.StreamMachine.Effect;
import io.tailrace.gateway.index.KeyLookups;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.log.LogConfig;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link StreamMachine} for each partition that this node leads, and carries out its effects. Confined to one event loop. */
final class StreamHost {

    private static final Logger LOG = LoggerFactory.getLogger(StreamHost.class);

    static final long WRITE_TIMEOUT_MS = 15_000;

    /** The limit for reads that have no reply yet. */
    private static final int MAX_READS = 50_000;

    private static final int REQUEST_BYTES = 512;

    private static final long TICK_MS = 250;
    private static final long SWEEP_MS = 10_000;
    private static final long FIND_END_RETRY_MS = 50;

    /** A worker encodes a larger batch. */
    private static final long SMALL_BATCH_BYTES = 512 * 1024;

    private static final short ACKS_ALL = -1;

    private final ContextInternal context;
    private final int nodeId;
    private final MetadataView metadata;
    private final LogShards logs;
    private final KeyRecords records;
    private final Function<TopicImage, LogConfig> configs;
    private final Map<PartitionKey, Led> partitions = new HashMap<>();
    private volatile int reads;
    private final MemoryAccount caches;
    private final MemoryAccount writes;
    private boolean isTicking;
    private boolean isSweeping;
    private boolean isClosed;

    StreamHost(
            ContextInternal context,
            int nodeId,
            MetadataView metadata,
            LogShards logs,
            KeyLookups indexes,
            Function<TopicImage, LogConfig> configs) {
        this.context = context;
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.logs = logs;
        this.records = new KeyRecords(context, metadata, logs, indexes);
        this.configs = configs;
        MemoryPlan plan = GatewayMemory.of(context.owner()).plan();
        this.caches = plan.account(MemoryUse.STREAM_CACHE);
        this.writes = plan.account(MemoryUse.STREAM_WRITES);
    }

    static Clocks clocks() {
        return new Clocks(SteadyClock.nowMs(), System.currentTimeMillis());
    }

    /** Returns the number of reads that wait here. Any thread may call it. */
    int waitingReads() {
        return reads;
    }

    /** Returns the recent size of the caches. Any thread may call it. */
    long cacheBytes() {
        return caches.usedBytes();
    }

    /** @param leaderEpoch the sender's; this node serves the request only if it leads the partition in that epoch */
    Future<StreamReply> serve(PartitionKey partition, int leaderEpoch, StreamRequest request) {
        if (!leads(metadata.image(), partition, leaderEpoch)) {
            return refuse(Status.UNAVAILABLE, "the partition is changing its leader");
        }
        boolean isWrite = request.operation().isWrite();
        long bytes = isWrite ? REQUEST_BYTES + StreamBatch.bytes(request) : 0;
        if (isWrite ? writes.isOverLimit() : reads >= MAX_READS) {
            return refuse(
                    Status.BUSY, "too many " + (isWrite ? "writes" : "readers") + " are waiting at node " + nodeId);
        }
        count(isWrite ? 0 : 1, bytes);
        Promise<StreamReply> ticket = Promise.promise();
        Led led = led(partition, leaderEpoch);
        long earlierBatches = led.batches;
        led.step(machine -> machine.onRequest(ticket, request, clocks()));
        return ticket.future()
                .compose(reply -> led.release(reply, earlierBatches))
                .andThen(done -> count(isWrite ? 0 : -1, -bytes));
    }

    /** Starts the machine of a partition that this node leads, so that its streams expire without requests. */
    void watch(PartitionKey partition, int leaderEpoch) {
        if (leads(metadata.image(), partition, leaderEpoch)) {
            led(partition, leaderEpoch).step(machine -> {});
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // only this event loop writes
    private void count(int moreReads, long moreWriteBytes) {
        reads += moreReads;
        writes.add(moreWriteBytes);
    }

    private static Future<StreamReply> refuse(Status status, String text) {
        return Future.succeededFuture(StreamReply.error(status, text));
    }

    private boolean leads(ClusterImage image, PartitionKey partition, int leaderEpoch) {
        return !isClosed
                && image.topic(partition.topicId())
                        .filter(it -> StreamTopics.isEnabled(it.configs()) && !ImportState.follows(it))
                        .isPresent()
                && partition
                        .in(image)
                        .filter(it -> it.leader() == nodeId && it.leaderEpoch() == leaderEpoch)
                        .isPresent();
    }

    private Led led(PartitionKey partition, int leaderEpoch) {
        Led led = partitions.get(partition);
        if (led != null && led.leaderEpoch != leaderEpoch) {
            led.close();
        }
        return partitions.computeIfAbsent(partition, any -> new Led(partition, leaderEpoch));
    }

    /** Closes the machines that are no longer the only writers of their partitions. Call this for every image. */
    void onImage(ClusterImage image) {
        for (Led led : List.copyOf(partitions.values())) {
            // The image may be older than the machine.
            if (isClosed || image.version() > led.imageVersion && !leads(image, led.partition, led.leaderEpoch)) {
                led.close();
            }
        }
    }

    void close() {
        isClosed = true;
        onImage(metadata.image());
    }

    private void chargeCaches() {
        caches.set(partitions.values().stream()
                .mapToLong(led -> led.machine.cacheBytes())
                .sum());
    }

    private void startTimers(boolean hasRequests) {
        if (hasRequests && !isTicking) {
            isTicking = true;
            context.setTimer(TICK_MS, due -> {
                isTicking = false;
                partitions.values().stream()
                        .filter(led -> led.machine.hasRequests())
                        .forEach(led -> led.step(machine -> machine.onTick(clocks())));
                chargeCaches();
            });
        }
        if (!isSweeping) {
            isSweeping = true;
            context.setTimer(SWEEP_MS, due -> {
                isSweeping = false;
                partitions.values().forEach(Led::sweep);
                chargeCaches();
            });
        }
    }

    /** One partition during one leader epoch. */
    private final class Led {

        private final PartitionKey partition;
        private final int leaderEpoch;
        private final long imageVersion = metadata.image().version();
        private final StreamMachine<Promise<StreamReply>> machine = new StreamMachine<>(clocks());
        private final ExpiryScan expiries;
        private final Gate gate;
        private long configVersion = -1;
        private boolean freesSpace;

        /** The number of batches that were sent to the log. */
        private long batches;

        /** The number of the last committed batch, which is a proof for the requests that arrived before it was sent. */
        private long provenBatches;

        private boolean isPollDue;
        private boolean isOver;

        Led(PartitionKey partition, int leaderEpoch) {
            this.partition = partition;
            this.leaderEpoch = leaderEpoch;
            this.gate = new Gate(new LeaderClaim(partition, leaderEpoch), metadata, (request, reply) -> logs.askOwn(
                            partition, request)
                    .otherwise(Optional.empty())
                    .onSuccess(reply::accept));
            this.expiries = new ExpiryScan(
                    partition,
                    records,
                    name -> serve(partition, leaderEpoch, StreamRequest.head(partition.topic(), name)));
        }

        /**
         * Passes a reply through the gate. A successor may have changed the stream, although this node's metadata does not say so.
         * A stored write is proven by its own commit, so a refused one has not been stored.
         *
         * @param earlierBatches the value of {@link #batches} when the request arrived
         */
        Future<StreamReply> release(StreamReply reply, long earlierBatches) {
            boolean isRetried = reply.status() == Status.UNAVAILABLE || reply.status() == Status.UNKNOWN;
            boolean hasOnlyRecords = !reply.messages().isEmpty() && !reply.upToDate();
            if (isRetried || hasOnlyRecords || provenBatches > earlierBatches) {
                return Future.succeededFuture(reply);
            }
            Promise<StreamReply> released = Promise.promise();
            gate.pass(
                    proof -> released.complete(reply),
                    () -> released.complete(StreamReply.error(
                            Status.UNAVAILABLE, "node " + nodeId + " may no longer lead the partition")));
            return released.future();
        }

        private Future<Long> committedEnd() {
            return records.offset(
                    partition, leaderEpoch, Isolation.READ_COMMITTED, ListOffsetsRequest.LATEST_TIMESTAMP);
        }

        /** Passes an event to the machine. Its effects follow in a later task, so that the queued requests share a batch. */
        void step(Consumer<StreamMachine<Promise<StreamReply>>> event) {
            if (isOver) {
                return;
            }
            event.accept(machine);
            if (!isPollDue) {
                isPollDue = true;
                context.runOnContext(later -> poll());
            }
        }

        void sweep() {
            step(machine -> machine.onSweep(clocks()));
            records.logStart(partition)
                    .onSuccess(offset -> step(machine -> machine.onLogStart(offset)))
                    .compose(start -> freesSpace
                            ? committedEnd().compose(end -> expiries.run(start, end, clocks().wallMs()))
                            : Future.succeededFuture())
                    .onFailure(failure ->
                            LOG.debug("{}: cannot look for ended streams now", partition.topicPartition(), failure));
        }

        private void poll() {
            isPollDue = false;
            if (!isOver) {
                ClusterImage image = metadata.image();
                if (image.version() != configVersion) {
                    configVersion = image.version();
                    image.topic(partition.topicId()).ifPresent(this::configure);
                }
                machine.poll(caches.limitBytes() / partitions.size(), clocks()).forEach(this::perform);
                startTimers(machine.hasRequests());
            }
        }

        private void configure(TopicImage topic) {
            LogConfig config = configs.apply(topic);
            freesSpace = Retention.freesEndedStreams(config);
            machine.setCompacted(Retention.keepsOnlyLastMessage(config));
            machine.setGivesIds(StreamTopics.isVersion2(topic.configs()));
        }

        void close() {
            isOver = true;
            gate.close();
            partitions.remove(partition);
            machine.close().stream()
                    .filter(effect -> effect instanceof Effect.Reply || effect instanceof Effect.Scan)
                    .forEach(this::perform);
        }

        private void perform(Effect<Promise<StreamReply>> effect) {
            switch (effect) {
                case Effect.Reply<Promise<StreamReply>> it -> it.ticket().complete(it.reply());
                case Effect.FindEnd<Promise<StreamReply>> it -> findEnd();
                case Effect.Write<Promise<StreamReply>> it -> write(it);
                case Effect.Load<Promise<StreamReply>> it ->
                    records.load(partition, it.name(), it.until())
                            .onSuccess(state -> step(machine -> machine.onLoaded(it.name(), state, clocks())))
                            .onFailure(failure -> step(machine -> machine.onLoadFailed(it.name(), describe(failure))));
                case Effect.Scan<Promise<StreamReply>> it ->
                    records.messages(
                                    partition,
                                    it.name(),
                                    it.from().logOffset(),
                                    it.state().tail())
                            .map(messages -> ReadRules.reply(it.state(), it.from(), messages))
                            .otherwise(failure -> StreamReply.error(Status.UNAVAILABLE, describe(failure)))
                            .onComplete(it.ticket());
            }
        }

        /**
         * The first reply shows that the shard is in this epoch, and has written the batches of earlier ones. So the second
         * has an end that no earlier write can follow.
         */
        private void findEnd() {
            committedEnd()
                    .compose(committed -> records.offset(
                                    partition, leaderEpoch, Isolation.LOG_END, ListOffsetsRequest.LATEST_TIMESTAMP)
                            .compose(end -> end.equals(committed)
                                    ? Future.succeededFuture(end)
                                    : Future.failedFuture("not committed yet")))
                    .onSuccess(end -> step(machine -> machine.onEnd(OptionalLong.of(end))))
                    .onFailure(notYet -> context.setTimer(
                            FIND_END_RETRY_MS, due -> step(machine -> machine.onEnd(OptionalLong.empty()))));
        }

        private void write(Effect.Write<?> write) {
            long startMs = SteadyClock.nowMs();
            long number = ++batches;
            Future<MemoryRecords> built = write.writes().sizeBytes() <= SMALL_BATCH_BYTES
                    ? Future.succeededFuture(write.batch())
                    : context.executeBlocking(write::batch, false);
            built.compose(batch -> logs.ask(
                            partition,
                            new Append(
                                    Append.Origin.STREAMS,
                                    ACKS_ALL,
                                    startMs + WRITE_TIMEOUT_MS,
                                    List.of(new Append.Part(partition, leaderEpoch, batch.buffer())))))
                    .map(reply -> reply.results().getFirst())
                    .otherwise(failure -> Append.Result.refused(Errors.UNKNOWN_SERVER_ERROR, describe(failure)))
                    .onSuccess(result -> step(machine -> {
                        if (Authority.proveBy(result) != null) {
                            provenBatches = number;
                            machine.onWritten(result.baseOffset(), clocks());
                        } else {
                            machine.onWriteFailed(error(result), clocks());
                        }
                    }));
        }

        private String describe(Throwable failure) {
            LOG.debug("{}: a request for a stream failed", partition.topicPartition(), failure);
            return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        }
    }

    private static StreamReply error(Append.Result result) {
        String text =
                Objects.requireNonNullElse(result.message(), result.error().message());
        return switch (result.error()) {
            case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE ->
                StreamReply.error(
                        Status.TOO_LARGE,
                        "the records of this write exceed the topic's max.message.bytes or segment.bytes; each message is a record that repeats the stream's name");
            case INVALID_RECORD, INVALID_TIMESTAMP -> StreamReply.error(Status.INVALID, text);
            case NOT_ENOUGH_REPLICAS -> StreamReply.error(Status.UNAVAILABLE, text);
            default -> StreamReply.error(Status.UNKNOWN, text);
        };
    }
}
