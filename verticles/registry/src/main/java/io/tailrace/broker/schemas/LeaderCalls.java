// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.schemas;

import io.tailrace.broker.bus.Receivers;
import io.tailrace.broker.bus.RecordWire;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.schemas.registry.RegistryError;
import io.tailrace.schemas.registry.RegistryRecord;
import io.tailrace.schemas.registry.RegistryRequest;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes changes to the leader of {@code _schemas}, and retries while the leader moves. Runs on the registry's context.
 *
 * <p>Messages are plain buffers: a node of an earlier release would fail at an unknown codec.
 */
final class LeaderCalls {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderCalls.class);

    private static final long RETRY_MS = 100;
    private static final long REPLY_MS = SchemaWriter.PATIENCE_MS + 2_000;

    private record Forwarded(int leader, Promise<WriteOutcome> outcome) {}

    private final RegistryPorts ports;
    private final Function<RegistryRequest, Future<WriteOutcome>> local;
    private final Set<Forwarded> forwarded = new HashSet<>();

    /** @param local decides if this node leads */
    LeaderCalls(RegistryPorts ports, Function<RegistryRequest, Future<WriteOutcome>> local) {
        this.ports = ports;
        this.local = local;
    }

    /** Takes the changes that other nodes forward. */
    MessageConsumer<Buffer> serve() {
        return ports.vertx()
                .eventBus()
                .consumer(Addresses.schemas(ports.nodeId()), Receivers.thatAnswer(message -> local.apply(
                                RecordWire.read(RegistryRequest.class, message.body(), 0))
                        .otherwise(bug -> {
                            LOG.error("a forwarded request to the schema registry failed", bug);
                            return WriteOutcome.failed(
                                    RegistryError.INTERNAL, "See the log of node " + ports.nodeId(), false);
                        })
                        .onSuccess(outcome -> message.reply(bytes(outcome)))));
    }

    /** Returns the leader's outcome, or the last error when no time is left to retry. */
    Future<WriteOutcome> send(RegistryRequest request, long deadlineMs) {
        return attempt(request)
                .compose(outcome -> outcome.mayRetry() && System.currentTimeMillis() < deadlineMs
                        ? ports.vertx().timer(RETRY_MS).compose(due -> send(request, deadlineMs))
                        : Future.succeededFuture(outcome));
    }

    /** Ends the wait for a node that no longer leads: it may be dead. */
    void onTopicChanged() {
        int leader = leader();
        forwarded.stream().filter(it -> it.leader() != leader).toList().forEach(it -> it.outcome()
                .tryFail("it no longer leads"));
    }

    private int leader() {
        return ports.partition().map(PartitionImage::leader).orElse(PartitionImage.NO_LEADER);
    }

    private Future<WriteOutcome> attempt(RegistryRequest request) {
        int leader = leader();
        if (leader == PartitionImage.NO_LEADER) {
            return Future.succeededFuture(
                    WriteOutcome.failed(RegistryError.NO_LEADER, RegistryRecord.TOPIC + " has no leader", true));
        }
        return leader == ports.nodeId() ? local.apply(request) : forward(leader, request);
    }

    private Future<WriteOutcome> forward(int leader, RegistryRequest request) {
        Forwarded call = new Forwarded(leader, Promise.promise());
        forwarded.add(call);
        ports.vertx()
                .eventBus()
                .<Buffer>request(
                        Addresses.schemas(leader), bytes(request), new DeliveryOptions().setSendTimeout(REPLY_MS))
                .map(reply -> RecordWire.read(WriteOutcome.class, reply.body(), 0))
                .onComplete(call.outcome()::tryComplete, call.outcome()::tryFail);
        return call.outcome().future().andThen(done -> forwarded.remove(call)).otherwise(failure -> {
            boolean isUnsent = failure instanceof ReplyException it && it.failureType() == ReplyFailure.NO_HANDLERS;
            return WriteOutcome.failed(
                    RegistryError.FORWARDING_FAILED,
                    "Node " + leader + ", the leader of " + RegistryRecord.TOPIC + ", did not respond. It may be down,"
                            + " or run without a schema registry: " + failure.getMessage(),
                    isUnsent || request.isRepeatable());
        });
    }

    private static Buffer bytes(Record message) {
        Buffer bytes = Buffer.buffer();
        RecordWire.write(message.getClass(), message, bytes);
        return bytes;
    }
}
