// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.nodes.NodeCall;
import io.tailrace.broker.nodes.NodeCalls;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ShareCall;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.apache.kafka.common.protocol.Errors;

/**
 * Gives the gateway access to all partitions of the cluster: through this node's shards if it leads them, otherwise through their
 * leader.
 *
 * <p>A request stops waiting when its node loses the leadership, because that node may never answer. Safe from any thread;
 * futures complete on the caller's context.
 */
public final class ClusterLogs implements LogShards {

    /** Beyond what the other node may wait. */
    private static final long TIMEOUT_MS = 10_000;

    private static final int NOT_LOCAL = -1;

    private final VertxInternal vertx;
    private final int nodeId;
    private final Bus bus;
    private final MetadataView metadata;
    private final NodeCalls calls;
    private final Set<Waiting> waiting = ConcurrentHashMap.newKeySet();

    /** A question to a node that led the partition. */
    private record Waiting(int leader, PartitionKey partition, Promise<NodeCall> answer) {}

    public ClusterLogs(Vertx vertx, int nodeId, Bus bus, MetadataView metadata, NodeCalls calls) {
        this.vertx = (VertxInternal) vertx;
        this.nodeId = nodeId;
        this.bus = bus;
        this.metadata = metadata;
        this.calls = calls;
        metadata.onChange(this::abandon);
    }

    @Override
    public <R> Future<R> ask(PartitionKey partition, LogRequest<R> request) {
        return ask(partition, request, Optional.empty());
    }

    /** @param sender the sender's claim to lead a partition. The receiver rejects the request if that leadership has ended, even
     *     if the receiver is this node */
    @SuppressWarnings("unchecked") // each request has its own type of reply
    public <R> Future<R> ask(PartitionKey partition, LogRequest<R> request, Optional<LeaderClaim> sender) {
        int leader = leader(metadata.image(), partition);
        if ((leader == nodeId && sender.isEmpty()) || leader == PartitionImage.NO_LEADER) {
            return bus.ask(bus.shardOf(partition), request);
        }
        return switch (request) {
            case Read read -> (Future<R>) read(leader, partition, read);
            case ListOffsets list -> (Future<R>) locate(leader, partition, list, sender);
            case Append append -> (Future<R>) write(leader, partition, append, sender);
            // An abandoned read on another node ends by itself; there is nothing to release here.
            default -> bus.ask(bus.shardOf(partition), request);
        };
    }

    /** Sends one request to each local shard. Other nodes take one part at a time. */
    @Override
    public Future<List<ListOffsets.Result>> offsets(List<ListOffsets.Part> parts) {
        ClusterImage image = metadata.image();
        Map<Integer, List<Integer>> placesByShard = new HashMap<>();
        for (int place = 0; place < parts.size(); place++) {
            PartitionKey partition = parts.get(place).partition();
            int shard = leader(image, partition) == nodeId ? bus.shardOf(partition) : NOT_LOCAL;
            placesByShard.computeIfAbsent(shard, first -> new ArrayList<>()).add(place);
        }
        List<ListOffsets.Result> results = new ArrayList<>(
                Collections.nCopies(parts.size(), ListOffsets.Result.refused(Errors.NOT_LEADER_OR_FOLLOWER)));
        List<Future<?>> replies = new ArrayList<>();
        placesByShard.forEach((shard, places) -> {
            List<ListOffsets.Part> some = new ArrayList<>();
            places.forEach(place -> some.add(parts.get(place)));
            Future<List<ListOffsets.Result>> reply = shard == NOT_LOCAL
                    ? LogShards.super.offsets(some)
                    : bus.ask(shard, new ListOffsets(Isolation.READ_COMMITTED, some))
                            .map(ListOffsets.Reply::results);
            replies.add(reply.onSuccess(found -> {
                for (int i = 0; i < places.size(); i++) {
                    results.set(places.get(i), found.get(i));
                }
            }));
        });
        return Future.join(replies).transform(any -> Future.succeededFuture(results));
    }

    @Override
    public Future<Map<Integer, List<DescribePartitions.Reply>>> describe() {
        ConcurrentMap<Integer, List<DescribePartitions.Reply>> nodes = new ConcurrentHashMap<>();
        Future<?> own =
                Future.all(bus.askAll(new DescribePartitions())).onSuccess(all -> nodes.put(nodeId, all.list()));
        List<Future<?>> others = metadata.image().brokers().values().stream()
                .filter(broker -> broker.id() != nodeId && !broker.fenced())
                .<Future<?>>map(broker -> describe(broker, nodes))
                .toList();
        return own.compose(known -> Future.join(others).transform(all -> {
            return Future.<Map<Integer, List<DescribePartitions.Reply>>>succeededFuture(new TreeMap<>(nodes));
        }));
    }

    private Future<?> describe(BrokerImage broker, Map<Integer, List<DescribePartitions.Reply>> nodes) {
        return calls.ask(broker.id(), new NodeCall.Describe(), TIMEOUT_MS).onSuccess(answer -> {
            if (answer instanceof NodeCall.Described it) {
                nodes.put(broker.id(), List.of(new DescribePartitions.Reply(it.directories(), it.partitions())));
            }
        });
    }

    @Override
    public Future<List<ShareCall.PartitionLock>> locks(String shareGroup) {
        List<Future<List<ShareCall.PartitionLock>>> asked = new ArrayList<>();
        asked.add(bus.askShare(new ShareCall.ListLocks(shareGroup)).map(ShareCall.Locks::locks));
        metadata.image().brokers().values().stream()
                .filter(broker -> broker.id() != nodeId && !broker.fenced())
                .forEach(broker -> asked.add(calls.ask(broker.id(), new NodeCall.ListLocks(shareGroup), TIMEOUT_MS)
                        .map(answer -> answer instanceof NodeCall.Locks it ? it.locks() : List.of())));
        return Future.join(asked)
                .transform(any -> Future.succeededFuture(asked.stream()
                        .filter(Future::succeeded)
                        .flatMap(held -> held.result().stream())
                        .toList()));
    }

    private Future<Read.Reply> read(int leader, PartitionKey partition, Read read) {
        Read.Part part = read.parts().get(0);
        long waitMs = Math.max(0, read.deadlineMs() - SteadyClock.nowMs());
        NodeCall.ReadAt call = new NodeCall.ReadAt(
                partition, part.fetchOffset(), part.lastFetchedEpoch(), part.maxBytes(), waitMs, read.isChecked());
        return ask(leader, partition, call, waitMs)
                .map(answer -> answer instanceof NodeCall.Found it ? result(it) : lost())
                .otherwise(gone -> lost())
                .map(result -> new Read.Reply(List.of(result)));
    }

    private static Read.Result lost() {
        return Read.Result.refused(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    private static Read.Result result(NodeCall.Found found) {
        ByteBuffer bytes = found.records();
        LogRead.Records records = bytes.hasRemaining()
                ? new LogRead.Records(
                        List.of(new LogSlice.OfMemory(bytes.asReadOnlyBuffer(), () -> {})),
                        bytes.remaining(),
                        found.baseOffset(),
                        found.baseOffset()) // the batches show where to continue
                : LogRead.Records.empty(found.baseOffset());
        return new Read.Result(
                found.error(),
                records,
                found.highWatermark(),
                found.lastStableOffset(),
                found.logStartOffset(),
                found.aborted(),
                found.diverging().orElse(null));
    }

    private Future<ListOffsets.Reply> locate(
            int leader, PartitionKey partition, ListOffsets list, Optional<LeaderClaim> sender) {
        NodeCall.Locate call =
                new NodeCall.Locate(partition, list.parts().get(0).timestamp(), sender);
        return ask(leader, partition, call, 0)
                .map(answer -> answer instanceof NodeCall.Located it
                        ? new ListOffsets.Result(it.error(), it.timestamp(), it.offset(), it.leaderEpoch())
                        : ListOffsets.Result.refused(Errors.NOT_LEADER_OR_FOLLOWER))
                .otherwise(gone -> ListOffsets.Result.refused(Errors.NOT_LEADER_OR_FOLLOWER))
                .map(result -> new ListOffsets.Reply(List.of(result)));
    }

    /** What was sent and not answered may have been written. */
    private Future<Append.Reply> write(
            int leader, PartitionKey partition, Append append, Optional<LeaderClaim> sender) {
        long waitMs = Math.max(0, append.deadlineMs() - SteadyClock.nowMs());
        NodeCall.Write call =
                new NodeCall.Write(partition, append.parts().get(0).records(), waitMs, sender);
        return ask(leader, partition, call, waitMs)
                .map(answer -> answer instanceof NodeCall.Written it
                        ? new Append.Result(
                                it.error(),
                                it.baseOffset(),
                                -1,
                                -1,
                                List.of(),
                                it.message().isEmpty() ? null : it.message())
                        : Append.Result.refused(Errors.REQUEST_TIMED_OUT))
                .otherwise(gone -> Append.Result.refused(
                        gone instanceof ReplyException it && it.failureType() == ReplyFailure.NO_HANDLERS
                                ? Errors.NOT_LEADER_OR_FOLLOWER
                                : Errors.REQUEST_TIMED_OUT))
                .map(result -> new Append.Reply(List.of(result)));
    }

    private Future<NodeCall> ask(int leader, PartitionKey partition, NodeCall call, long waitMs) {
        ContextInternal asker = vertx.getOrCreateContext();
        Waiting asked = new Waiting(leader, partition, asker.promise());
        waiting.add(asked);
        calls.ask(leader, call, waitMs + TIMEOUT_MS)
                .onSuccess(asked.answer::tryComplete)
                .onFailure(asked.answer::tryFail);
        abandonIfMoved(asked, metadata.image()); // the leader may have changed before the request was listed
        return asked.answer.future().onComplete(done -> waiting.remove(asked));
    }

    private void abandon(ClusterImage image) {
        waiting.forEach(asked -> abandonIfMoved(asked, image));
    }

    private static void abandonIfMoved(Waiting asked, ClusterImage image) {
        if (leader(image, asked.partition) != asked.leader) {
            asked.answer.tryFail("another node leads now");
        }
    }

    private static int leader(ClusterImage image, PartitionKey partition) {
        return partition.in(image).map(PartitionImage::leader).orElse(PartitionImage.NO_LEADER);
    }
}
