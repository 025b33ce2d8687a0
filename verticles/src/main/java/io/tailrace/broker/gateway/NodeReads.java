// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.broker.nodes.NodeRequestException;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.link.ReadLink;
import io.tailrace.gateway.link.ReadMessages.Message;
import io.tailrace.gateway.link.ReadMessages.Request;
import io.tailrace.gateway.link.ReadMessages.Response;
import io.tailrace.gateway.link.ReadServer;
import io.tailrace.gateway.log.Later;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.gateway.log.RecentReads;
import io.tailrace.gateway.log.Workers;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Puts this node's {@link ReadLink}s and its {@link ReadServer} on the clustered event bus. Thread-safe. */
public final class NodeReads {

    private static final Logger LOG = LoggerFactory.getLogger(NodeReads.class);

    /** How long a node without a server gets single calls, before its link is tried again. */
    private static final long UNSERVED_MS = 5_000;

    private static final int MAX_WORKERS = 8;

    private final VertxInternal vertx;
    private final int nodeId;
    private final Bus bus;
    private final MetadataView metadata;
    private final ContextInternal loop;
    private final Map<Integer, ReadLink> links = new ConcurrentHashMap<>();
    private final Map<Integer, Long> unservedUntilMs = new ConcurrentHashMap<>();

    private volatile @Nullable NodeChannel<Message, Message> channel;

    /** Null unless this node serves. Only the loop uses these two. */
    private @Nullable ReadServer server;

    private @Nullable WorkerExecutor workers;

    public NodeReads(Vertx vertx, int nodeId, Bus bus, MetadataView metadata) {
        this.vertx = (VertxInternal) vertx;
        this.nodeId = nodeId;
        this.bus = bus;
        this.metadata = metadata;
        this.loop = this.vertx.createEventLoopContext();
    }

    /** Starts to serve the gateways of other nodes. */
    public void serve(RecentReads recent, MemoryPlan memory) {
        loop.runOnContext(here -> {
            Runtime runtime = Runtime.getRuntime();
            workers = new Workers(vertx.createSharedWorkerExecutor(
                    "tailrace-gateway-reads", Math.clamp(runtime.availableProcessors(), 2, MAX_WORKERS)));
            server = new ReadServer(new OwnShards(bus), recent, metadata, workers, Later.on(loop), memory);
            channel = NodeChannel.withCodec(
                    vertx, metadata, Addresses::reads, Message.class, "tailrace.reads", nodeId, this::answer);
        });
    }

    private Future<Response> answer(Message request) {
        return server == null ? Future.succeededFuture(Response.LOST) : server.serve((Request) request);
    }

    /** Ends all sessions, and rejects new ones. */
    public Future<Void> close() {
        Promise<Void> closed = vertx.promise();
        loop.runOnContext(here -> {
            Optional.ofNullable(server).ifPresent(ReadServer::close);
            server = null;
            (workers == null ? Future.<Void>succeededFuture() : workers.close()).onComplete(closed);
        });
        return closed.future();
    }

    /**
     * Runs a read over the link to a node. The future completes on the caller's context.
     *
     * @param single runs it as a call of its own, for a node that is starting or stopping
     */
    <T> Future<T> ask(int node, Function<ReadLink, Future<T>> linked, Supplier<Future<T>> single) {
        if (channel == null || SteadyClock.nowMs() < unservedUntilMs.getOrDefault(node, Long.MIN_VALUE)) {
            return single.get();
        }
        Promise<T> result = vertx.promise();
        linked.apply(links.computeIfAbsent(node, this::link)).onComplete(done -> {
            try {
                result.complete(done.result(), done.cause());
            } catch (RejectedExecutionException stopped) {
                LOG.debug("the sender of a read has stopped", stopped);
            }
        });
        return result.future().recover(failure -> {
            boolean isUnserved = NodeRequestException.isUndelivered(failure);
            if (isUnserved) {
                unservedUntilMs.put(node, SteadyClock.nowMs() + UNSERVED_MS);
            }
            return isUnserved || failure instanceof ReadLink.SessionLostException
                    ? single.get()
                    : Future.failedFuture(failure);
        });
    }

    private ReadLink link(int node) {
        return new ReadLink(nodeId, Later.on(loop), request -> Objects.requireNonNull(channel)
                .ask(node, request, ReadLink.TIMEOUT_MS)
                .map(Response.class::cast));
    }

    private record OwnShards(Bus bus) implements LogShards {

        @Override
        public <R> Future<R> ask(PartitionKey partition, LogRequest<R> request) {
            return bus.ask(bus.shardOf(partition), request);
        }

        @Override
        public Future<Map<Integer, List<DescribePartitions.Reply>>> describe() {
            return Future.failedFuture(new UnsupportedOperationException("these shards only serve reads"));
        }
    }
}
