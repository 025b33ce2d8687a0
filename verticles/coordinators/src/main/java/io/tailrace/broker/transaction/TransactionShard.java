// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.Call;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.broker.coordinator.CoordinatorHost;
import io.tailrace.broker.coordinator.HostedCoordinator;
import io.tailrace.broker.nodes.StateMemory;
import io.tailrace.cluster.bus.TransactionCall;
import io.tailrace.cluster.bus.TransactionReply;
import io.tailrace.cluster.transaction.TransactionAnswer;
import io.tailrace.cluster.transaction.TransactionMachine;
import io.tailrace.cluster.transaction.TransactionMachine.Decided;
import io.tailrace.cluster.transaction.TransactionRecords;
import io.tailrace.cluster.transaction.TransactionRequest;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/** Runs the transaction coordinators for the partitions of one log shard, on the thread of that shard. */
final class TransactionShard {

    private final int shard;
    private final Context context;
    private final TransactionCoordinatorVerticle.Dependencies deps;
    private final Replies replies = new Replies();
    private final CoordinatorHost<TransactionRequest, TransactionAnswer, Decided> host;
    private @Nullable MessageConsumer<Call<TransactionCall>> consumer;

    /** @param context the log shard's context */
    TransactionShard(int shard, Context context, TransactionCoordinatorVerticle.Dependencies deps, MarkerGate gate) {
        this.shard = shard;
        this.context = context;
        this.deps = deps;
        Vertx vertx = context.owner();
        Bus bus = deps.bus();
        LocalMarkers here = new LocalMarkers(bus, deps.metadata(), deps.groups());
        Endings endings =
                new Endings(vertx, new MarkerWriter(vertx, deps.metadata(), deps.nodeId(), here, deps.nodes()), gate);
        this.host = new CoordinatorHost<>(
                new CoordinatorHost.Node(deps.nodeId(), context, bus, deps.metadata(), deps.layers()),
                new CoordinatorHost.Kind<>(
                        Topic.TRANSACTION_STATE_TOPIC_NAME,
                        StateMemory.Kind.TRANSACTIONS,
                        partition -> bus.transactionShardOf(partition) == shard,
                        TransactionRecords.codec(),
                        journal -> new TransactionMachine(deps.rules(), journal)),
                endings::serve,
                replies::flush);
    }

    Future<?> start() {
        return onShard(() -> {
            MessageConsumer<Call<TransactionCall>> created = deps.bus().serveTransactions(shard, this::take);
            consumer = created;
            host.start(image -> {});
            return created.completion();
        });
    }

    private void take(Call<TransactionCall> call) {
        host.request(
                call.request().partition(),
                call.request().request(),
                new HostedCoordinator.Callbacks<>(
                        answer -> replies.reply(call, new TransactionReply.Answered(answer)),
                        error -> replies.reply(call, new TransactionReply.Refused(error))));
    }

    Future<?> stop() {
        return onShard(() -> {
            Future<?> unregistration = consumer == null ? Future.succeededFuture() : consumer.unregister();
            return unregistration.andThen(unregistered -> host.close());
        });
    }

    private Future<?> onShard(Supplier<Future<?>> step) {
        Promise<Void> done = Promise.promise();
        context.runOnContext(now -> Future.succeededFuture()
                .compose(there -> step.get())
                .<Void>mapEmpty()
                .onComplete(done));
        return done.future();
    }
}
