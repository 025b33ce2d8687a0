// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.bus.ApiCall;
import io.tailrace.cluster.bus.GroupCall;
import io.tailrace.cluster.bus.GroupReply;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.ShareCall;
import io.tailrace.cluster.bus.ShareStateCall;
import io.tailrace.cluster.bus.TransactionCall;
import io.tailrace.cluster.bus.TransactionReply;
import io.tailrace.cluster.share.ShareStateAnswer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.MessageConsumerOptions;
import io.vertx.core.eventbus.MessageProducer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Typed requests to the shards and the APIs of this process, over Vert.x's event bus.
 *
 * <p>A request costs one thread hop there and one back. The reply does not use the bus's own mechanism, which would register a
 * handler and start a timer for each request. A {@link Call} carries the promise instead, and a shard's replies go back in one
 * task per turn ({@link Replies}).
 *
 * <p><b>Bounds.</b> At most {@link #MAX_IN_FLIGHT} requests wait at one shard; more fail at once with {@link BusException}. Their bytes are
 * bounded where they enter, by the listener.
 *
 * <p><b>Deadlines</b> are part of the messages that can wait and are kept by the shard; see {@link LogRequest}.
 *
 * <p>Safe from any thread. The future completes on the context that asked.
 */
public final class Bus {

    private static final Logger LOG = LoggerFactory.getLogger(Bus.class);

    /** Some requests for each of 10,000 connections. A request that waits costs about 200 bytes beside its records. */
    static final int MAX_IN_FLIGHT = 1 << 16;

    private static final String LOGS = "log";
    private static final String GROUP = "group";
    private static final String API = "api";
    private static final String TRANSACTION = "transaction";
    private static final String SHARE = "share";
    private static final String SHARE_STATE = "share-state";

    private final VertxInternal vertx;
    private final int nodeId;
    private final Route[] logShards;
    private final Route[] groupShards;
    private final Route apis;
    private final Route[] transactionShards;
    private final Route[] shareShards;
    private final Route shareStates;

    /** To be made once for each Vert.x instance. */
    public Bus(Vertx vertx, int nodeId, int shardCount) {
        this.vertx = (VertxInternal) vertx;
        this.nodeId = nodeId;
        this.logShards = routes(vertx, LOGS, shardCount, shard -> Addresses.log(nodeId, shard));
        this.groupShards = routes(vertx, GROUP, shardCount, shard -> Addresses.group(nodeId, shard));
        this.apis = routes(vertx, API, 1, only -> Addresses.api(nodeId))[0];
        this.transactionShards = routes(vertx, TRANSACTION, shardCount, shard -> Addresses.transaction(nodeId, shard));
        this.shareShards = routes(vertx, SHARE, shardCount, shard -> Addresses.share(nodeId, shard));
        this.shareStates = routes(vertx, SHARE_STATE, 1, only -> Addresses.shareState(nodeId))[0];
    }

    private static Route[] routes(Vertx vertx, String family, int shardCount, IntFunction<String> addresses) {
        LocalCodec codec = new LocalCodec(family);
        vertx.eventBus().registerCodec(codec);
        DeliveryOptions options = new DeliveryOptions().setLocalOnly(true).setCodecName(codec.name());
        Route[] routes = new Route[shardCount];
        for (int shard = 0; shard < shardCount; shard++) {
            String address = addresses.apply(shard);
            routes[shard] = new Route(address, vertx.eventBus().sender(address, options));
        }
        return routes;
    }

    /** How many shards this node has: as many for groups as for logs. */
    public int shardCount() {
        return logShards.length;
    }

    /** The log shard of a partition. */
    public int shardOf(PartitionKey partition) {
        return partition.shard(logShards.length);
    }

    /** Asks the log shard of the partitions in the request, which must all be of that shard. Fails with {@link BusException} only. */
    public <R> Future<R> ask(int shard, LogRequest<R> request) {
        return send(logShards[shard], request);
    }

    /** Asks every log shard; the answers are in the order of the shards. Each fails with {@link BusException} only. */
    public <R> List<Future<R>> askAll(LogRequest<R> request) {
        return IntStream.range(0, logShards.length)
                .mapToObj(shard -> ask(shard, request))
                .toList();
    }

    /** Asks a group shard. Fails with {@link BusException} only. */
    public Future<GroupReply> askGroup(int shard, GroupCall request) {
        return send(groupShards[shard], request);
    }

    /** Asks the Kafka APIs of this node. Fails with {@link BusException}, or as the API failed. */
    public Future<ApiMessage> askApi(ApiCall request) {
        return send(apis, request);
    }

    /** The log shard of a partition of {@code __transaction_state}, which has its coordinator too. */
    public int transactionShardOf(int partition) {
        return PartitionKey.shard(Topic.TRANSACTION_STATE_TOPIC_NAME, partition, logShards.length);
    }

    /** Asks a transaction coordinator of this node. Fails with {@link BusException} only. */
    public Future<TransactionReply> askTransaction(TransactionCall request) {
        return send(transactionShards[transactionShardOf(request.partition())], request);
    }

    /** Asks the partitions that a share group reads on this node. Fails with {@link BusException} only. */
    public <R> Future<R> askShare(ShareCall<R> request) {
        return send(shareShards[Math.floorMod(request.groupId().hashCode(), shareShards.length)], request);
    }

    /** Asks the coordinators of this node that keep the state of share groups. Fails with {@link BusException} only. */
    public Future<ShareStateAnswer> askShareState(ShareStateCall request) {
        return send(shareStates, request);
    }

    /** Listens for a share of the share groups; called on the context that answers. */
    public MessageConsumer<Call<ShareCall<?>>> serveShare(int shard, Consumer<Call<ShareCall<?>>> receiver) {
        return serve(Addresses.share(nodeId, shard), receiver);
    }

    /** Listens as the coordinators that keep the state of share groups; called on the context that answers. */
    public MessageConsumer<Call<ShareStateCall>> serveShareStates(Consumer<Call<ShareStateCall>> receiver) {
        return serve(Addresses.shareState(nodeId), receiver);
    }

    /** Listens as the transaction coordinators of a log shard; called on the shard's own context. */
    public MessageConsumer<Call<TransactionCall>> serveTransactions(
            int shard, Consumer<Call<TransactionCall>> receiver) {
        return serve(Addresses.transaction(nodeId, shard), receiver);
    }

    /** Listens for calls of Kafka APIs; called on the context that answers. */
    public MessageConsumer<Call<ApiCall>> serveApis(Consumer<Call<ApiCall>> receiver) {
        return serve(Addresses.api(nodeId), receiver);
    }

    /** Listens as a log shard; called on the shard's own context. What works there too has its requests taken at once. */
    public MessageConsumer<Call<LogRequest<?>>> serveLog(int shard, Consumer<Call<LogRequest<?>>> receiver) {
        MessageConsumer<Call<LogRequest<?>>> consumer = serve(Addresses.log(nodeId, shard), receiver);
        logShards[shard].resident = new Resident(context(), consumer, receiver);
        return consumer;
    }

    /** Listens as a group shard; called on the shard's own context. */
    public MessageConsumer<Call<GroupCall>> serveGroup(int shard, Consumer<Call<GroupCall>> receiver) {
        return serve(Addresses.group(nodeId, shard), receiver);
    }

    private <Q> MessageConsumer<Call<Q>> serve(String address, Consumer<Call<Q>> receiver) {
        MessageConsumerOptions options = new MessageConsumerOptions()
                .setAddress(address)
                .setLocalOnly(true)
                .setMaxBufferedMessages(MAX_IN_FLIGHT);
        return vertx.eventBus().consumer(options, message -> take(address, message.body(), receiver));
    }

    /**
     * Vert.x drops exceptions of a message's receiver. Without this, the error would go unlogged and the caller would wait for
     * ever.
     */
    private static <Q> void take(String address, Call<Q> call, Consumer<Call<Q>> receiver) {
        try {
            receiver.accept(call);
        } catch (RuntimeException bug) {
            LOG.error("{} cannot take {}", address, call.request().getClass().getSimpleName(), bug);
            call.asker().emit(bug, call::fail);
        }
    }

    @SuppressWarnings("unchecked") // the request names the type of its reply, and the shard keeps to it
    private <R> Future<R> send(Route route, Object request) {
        if (route.inFlight.incrementAndGet() > MAX_IN_FLIGHT) {
            route.inFlight.decrementAndGet();
            return Future.failedFuture(BusException.overloaded(route.address, MAX_IN_FLIGHT));
        }
        Call<?> call = new Call<>(request, context(), route.inFlight);
        Resident resident = route.resident;
        if (resident != null && resident.isAsking(call)) {
            take(route.address, (Call<LogRequest<?>>) call, resident.receiver);
        } else {
            route.sender.write(call).onFailure(lost -> call.fail(BusException.unreachable(route.address)));
        }
        return (Future<R>) call.answer().future();
    }

    /** Vert.x makes a copy of the context for each message; as an asker they are one, so that its answers come in one task. */
    private ContextInternal context() {
        return vertx.getOrCreateContext().unwrap();
    }

    private static final class Route {

        private final String address;
        private final MessageProducer<Call<?>> sender;
        private final AtomicInteger inFlight = new AtomicInteger();
        private volatile @Nullable Resident resident;

        Route(String address, MessageProducer<Call<?>> sender) {
            this.address = address;
            this.sender = sender;
        }
    }

    /** The receiver at the end of a route, for callers on its own context. */
    private record Resident(
            ContextInternal context,
            MessageConsumer<Call<LogRequest<?>>> consumer,
            Consumer<Call<LogRequest<?>>> receiver) {

        boolean isAsking(Call<?> call) {
            return call.asker() == context && consumer.isRegistered();
        }
    }
}
