// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.broker.nodes.NodeRequestException;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.protocol.Backoff;
import io.tailrace.retry.Deadline;
import io.tailrace.retry.Retry;
import io.tailrace.schemas.registry.RegistryError;
import io.tailrace.schemas.registry.RegistryRecord;
import io.tailrace.schemas.registry.RegistryRequest;
import io.vertx.core.Future;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends write requests to the leader of {@code _schemas}, and retries during a leader change. Runs on the registry's
 * context.
 *
 * <p>Messages are plain buffers, which is what nodes of 0.8.0 send and expect.
 */
final class LeaderCalls {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderCalls.class);

    private static final Backoff BACKOFF = Backoff.fixed(100);
    private static final long REPLY_MS = SchemaWriter.TIMEOUT_MS + 2_000;

    private final RegistryDependencies deps;
    private final Function<RegistryRequest, Future<WriteOutcome>> local;
    private final NodeChannel<RegistryRequest, WriteOutcome> channel;

    /** @param local handles a request when this node is the leader */
    LeaderCalls(RegistryDependencies deps, Function<RegistryRequest, Future<WriteOutcome>> local) {
        this.deps = deps;
        this.local = local;
        this.channel = NodeChannel.withBuffers(
                deps.vertx(), deps.metadata(), Addresses::schemas, RegistryRequest.class, WriteOutcome.class);
    }

    /** Starts handling the write requests that other nodes forward to this one. */
    MessageConsumer<?> serve() {
        return channel.serve(deps.nodeId(), request -> local.apply(request).otherwise(bug -> {
            LOG.error("a forwarded request to the schema registry failed", bug);
            return WriteOutcome.failed(RegistryError.INTERNAL, "See the log of node " + deps.nodeId(), false);
        }));
    }

    /** Returns the leader's outcome, or the last error when no time is left to retry. */
    Future<WriteOutcome> send(RegistryRequest request, Deadline deadline) {
        return Retry.until(
                deps.vertx(),
                deadline,
                BACKOFF,
                outcome -> outcome.succeeded() && outcome.result().mayRetry(),
                retries -> attempt(request));
    }

    private static int leader(ClusterImage image) {
        return image.partition(RegistryRecord.TOPIC, 0)
                .map(PartitionImage::leader)
                .orElse(PartitionImage.NO_LEADER);
    }

    private Future<WriteOutcome> attempt(RegistryRequest request) {
        int leader = leader(deps.metadata().image());
        if (leader == PartitionImage.NO_LEADER) {
            return Future.succeededFuture(
                    WriteOutcome.failed(RegistryError.NO_LEADER, RegistryRecord.TOPIC + " has no leader", true));
        }
        return leader == deps.nodeId() ? local.apply(request) : forward(leader, request);
    }

    private Future<WriteOutcome> forward(int leader, RegistryRequest request) {
        return channel.askLeader(leader, request, REPLY_MS, image -> leader(image) != leader)
                .otherwise(failure -> {
                    boolean isUnsent = NodeRequestException.isUndelivered(failure);
                    return WriteOutcome.failed(
                            RegistryError.FORWARDING_FAILED,
                            "Node " + leader + ", the leader of " + RegistryRecord.TOPIC
                                    + ", did not respond. It may be down," + " or run without a schema registry: "
                                    + failure.getMessage(),
                            isUnsent || request.isRepeatable());
                });
    }
}
