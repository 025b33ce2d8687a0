// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.broker.nodes.NodeRequestException;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.durable.DurableStreams;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamWire;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.utils.Utils;

/** Carries the requests for durable streams between nodes, and from this node's Kafka port. Thread-safe. */
public final class StreamCalls implements DurableStreams.Leaders {

    /**
     * A request in the encoding of {@link StreamWire}.
     *
     * @param partition the partition that the receiver leads in this epoch; empty if the receiver must check and route
     *     the request
     */
    record Call(Optional<PartitionKey> partition, int leaderEpoch, ByteBuffer request) {}

    record Result(ByteBuffer reply) {}

    private final int nodeId;
    private final NodeChannel<Call, Result> channel;

    public StreamCalls(Vertx vertx, int nodeId, MetadataView metadata) {
        this.nodeId = nodeId;
        this.channel = NodeChannel.withBuffers(vertx, metadata, Addresses::streams, Call.class, Result.class);
    }

    /** Serves the calls to this node on the calling context. */
    public MessageConsumer<?> serve(DurableStreams streams) {
        return channel.serve(nodeId, call -> {
            StreamRequest request = StreamWire.request(Utils.toArray(call.request));
            return call.partition
                    .map(partition -> streams.serve(partition, call.leaderEpoch, request))
                    .orElseGet(() -> streams.checkAndAsk(request))
                    .map(reply -> new Result(ByteBuffer.wrap(StreamWire.encode(reply))));
        });
    }

    @Override
    public Future<StreamReply> ask(
            int node, PartitionKey partition, int leaderEpoch, StreamRequest request, long timeoutMs) {
        Call call = new Call(Optional.of(partition), leaderEpoch, ByteBuffer.wrap(StreamWire.encode(request)));
        return reply(node, channel.askLeader(node, call, timeoutMs, image -> partition
                .in(image)
                .filter(it -> it.leader() == node)
                .isEmpty()));
    }

    /** Passes a client's request to this node's {@link DurableStreams}, which starts after the listeners. Never fails. */
    public Future<StreamReply> askOwnNode(StreamRequest request) {
        Call call = new Call(Optional.empty(), -1, ByteBuffer.wrap(StreamWire.encode(request)));
        return reply(nodeId, channel.ask(nodeId, call, DurableStreams.MAX_MS));
    }

    private static Future<StreamReply> reply(int node, Future<Result> call) {
        return call.map(result -> StreamWire.reply(Utils.toArray(result.reply)))
                .otherwise(failure -> NodeRequestException.isUndelivered(failure)
                        ? StreamReply.error(Status.UNAVAILABLE, "node " + node + " is starting or stopping")
                        : StreamReply.error(
                                Status.UNKNOWN, "node " + node + " has not replied: " + failure.getMessage()));
    }
}
