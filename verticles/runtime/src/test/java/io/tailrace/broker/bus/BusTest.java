// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.cluster.bus.CancelAppends;
import io.tailrace.cluster.bus.FindCleanable;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Replies reach the sender, on the sender's context. */
@ExtendWith(VertxExtension.class)
final class BusTest {

    private static final DeploymentOptions ONE_THREAD = new DeploymentOptions()
            .setThreadingModel(ThreadingModel.WORKER)
            .setWorkerPoolName("asker")
            .setWorkerPoolSize(1);
    private static final FindCleanable QUESTION = new FindCleanable();

    @Test
    void aSenderThatAsksAgainStaysOnItsContext(Vertx vertx) throws Exception {
        Bus bus = new Bus(vertx, 1, 1);
        done(vertx.deployVerticle(new Shard(bus)));
        List<Context> seen = new CopyOnWriteArrayList<>();
        Promise<Context> own = Promise.promise();

        done(vertx.deployVerticle(
                new VerticleBase() {
                    @Override
                    public Future<?> start() {
                        own.complete(context);
                        return bus.ask(0, QUESTION).compose(first -> {
                            seen.add(Vertx.currentContext());
                            return bus.ask(0, QUESTION).onComplete(second -> seen.add(Vertx.currentContext()));
                        });
                    }
                },
                ONE_THREAD));

        Context context = done(own.future());
        assertThat(seen).containsExactly(context, context);
    }

    @Test
    void aSenderGetsTheExceptionOfTheReceiver(Vertx vertx) throws Exception {
        Bus bus = new Bus(vertx, 1, 1);
        IllegalStateException bug = new IllegalStateException("as a mistake in a handler would");
        done(bus.serveLog(0, call -> {
                    throw bug;
                })
                .completion());
        assertThat(bus.ask(0, QUESTION).toCompletionStage().toCompletableFuture())
                .failsWithin(60, TimeUnit.SECONDS)
                .withThrowableThat()
                .withCause(bug);
    }

    @Test
    void aBatchReachesEachShardInOneMessageAndInOrder(Vertx vertx) throws Exception {
        Bus bus = new Bus(vertx, 1, 2);
        BlockingQueue<Object> received = new LinkedBlockingQueue<>();
        done(bus.serveLog(0, call -> received.add(call.request())).completion());
        AtomicInteger messages = new AtomicInteger();
        vertx.eventBus().addOutboundInterceptor(delivery -> {
            messages.incrementAndGet();
            delivery.next();
        });
        List<CancelAppends> requests = List.of(new CancelAppends(1), new CancelAppends(2), new CancelAppends(3));
        List<Future<?>> served = new ArrayList<>();
        List<Future<?>> unserved = new ArrayList<>();

        done(vertx.deployVerticle(context -> {
            try (Bus.Batch batch = bus.batch()) {
                for (CancelAppends request : requests) {
                    served.add(batch.ask(0, request));
                    unserved.add(batch.ask(1, request));
                }
            }
            return Future.join(unserved).otherwiseEmpty();
        }));

        for (CancelAppends request : requests) {
            assertThat(received.poll(60, TimeUnit.SECONDS)).isEqualTo(request);
        }
        assertThat(messages).hasValue(2);
        assertThat(served).noneMatch(Future::isComplete);
        assertThat(unserved).allMatch(reply -> reply.cause() instanceof BusException);
    }

    /** A Java consumer fails on REQUEST_TIMED_OUT for a partition. */
    @Test
    void anOverloadedShardIsReportedByACodeThatAllClientsRetry(Vertx vertx) throws Exception {
        Bus bus = new Bus(vertx, 1, 1);
        done(bus.serveLog(0, call -> {}).completion());
        for (int waiting = 0; waiting < Bus.MAX_IN_FLIGHT; waiting++) {
            assertThat(bus.ask(0, QUESTION).isComplete()).isFalse();
        }
        assertThat(BusException.errorOf(bus.ask(0, QUESTION).cause())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void aNodeHearsOfAReceiverThatThrows(Vertx vertx) throws Exception {
        done(vertx.eventBus()
                .<String>consumer("node", Receivers.thatAnswer(message -> {
                    throw new IllegalStateException("as a mistake in a handler would");
                }))
                .completion());
        assertThat(vertx.eventBus().request("node", "question").toCompletionStage())
                .failsWithin(60, TimeUnit.SECONDS)
                .withThrowableThat()
                .withMessageContaining("a mistake");
    }

    /** As when a node stops: the shard answers its pending requests, also to those that stopped before it. */
    @Test
    void anAskerThatHasEndedKeepsNoAnswerFromOthers(Vertx vertx) throws Exception {
        Bus bus = new Bus(vertx, 1, 1);
        BlockingQueue<Call<?>> asked = new LinkedBlockingQueue<>();
        done(bus.serveLog(0, asked::add).completion());
        String ended = done(vertx.deployVerticle(
                new VerticleBase() {
                    @Override
                    public Future<?> start() {
                        bus.ask(0, QUESTION).onComplete(answered -> {});
                        return Future.succeededFuture();
                    }
                },
                new DeploymentOptions(ONE_THREAD).setWorkerPoolName("ends")));
        Future<FindCleanable.Reply> other = bus.ask(0, QUESTION);
        Replies replies = new Replies();
        for (int calls = 0; calls < 2; calls++) {
            replies.reply(
                    Objects.requireNonNull(asked.poll(60, TimeUnit.SECONDS)),
                    new FindCleanable.Reply(Optional.empty()));
        }
        done(vertx.undeploy(ended));

        replies.flush();

        assertThat(done(other).candidate()).isEmpty();
    }

    private static <T> T done(Future<T> future) throws Exception {
        return future.await(60, TimeUnit.SECONDS);
    }

    /** Answers at once. */
    private static final class Shard extends VerticleBase {

        private final Bus bus;
        private final Replies replies = new Replies();

        private Shard(Bus bus) {
            this.bus = bus;
        }

        @Override
        public Future<?> start() {
            return bus.serveLog(0, call -> {
                        replies.reply(call, new FindCleanable.Reply(Optional.empty()));
                        replies.flush();
                    })
                    .completion();
        }
    }
}
