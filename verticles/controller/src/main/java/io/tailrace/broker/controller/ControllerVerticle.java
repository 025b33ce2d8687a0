// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.broker.controller.ControllerCall.Answer;
import io.tailrace.broker.controller.ControllerCall.Ask;
import io.tailrace.broker.controller.ControllerCall.AskQuorum;
import io.tailrace.broker.controller.ControllerCall.AskVote;
import io.tailrace.broker.controller.ControllerCall.Quorum;
import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.broker.time.Metronome;
import io.tailrace.cluster.controller.Controller;
import io.tailrace.cluster.controller.ControllerConfig;
import io.tailrace.cluster.controller.ControllerEffect;
import io.tailrace.cluster.controller.ControllerEffect.Append;
import io.tailrace.cluster.controller.ControllerEffect.Fail;
import io.tailrace.cluster.controller.ControllerEffect.Publish;
import io.tailrace.cluster.controller.ControllerEffect.Reply;
import io.tailrace.cluster.controller.ControllerEffect.Resign;
import io.tailrace.cluster.controller.ControllerEvent;
import io.tailrace.cluster.controller.ControllerEvent.AppendFailed;
import io.tailrace.cluster.controller.ControllerEvent.Committed;
import io.tailrace.cluster.controller.ControllerEvent.Ended;
import io.tailrace.cluster.controller.ControllerEvent.LeadershipChanged;
import io.tailrace.cluster.controller.ControllerEvent.Restored;
import io.tailrace.cluster.controller.ControllerEvent.Submitted;
import io.tailrace.cluster.controller.ControllerEvent.Ticked;
import io.tailrace.cluster.controller.ControllerEvent.VotersKnown;
import io.tailrace.cluster.controller.TopicIds;
import io.tailrace.cluster.liveness.VoterReports;
import io.tailrace.cluster.metadata.ConfigPolicy;
import io.tailrace.cluster.metadata.ControllerReply.Done;
import io.tailrace.cluster.metadata.ControllerReply.Refused;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ControllerRequest.BrokerHeartbeat;
import io.tailrace.cluster.metadata.ControllerRequest.ChangeMirror;
import io.tailrace.cluster.metadata.ControllerRequest.CreateTopics;
import io.tailrace.cluster.metadata.ControllerRequest.UnregisterBroker;
import io.tailrace.cluster.metadata.Demotion;
import io.tailrace.cluster.metadata.LogPosition;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.UnknownRacks;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.MessageConsumer;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link Controller} of this node. It passes it requests from the bus and entries from the metadata log, and
 * executes its effects.
 *
 * <p>The machine runs on this verticle's event loop; its steps take about a microsecond for each change. Only the log's
 * threads touch files. Each node deploys it once. The deployment completes when the log is open and replayed;
 * {@link #controllerKnown} completes when a controller is elected.
 */
public final class ControllerVerticle extends VerticleBase {

    private static final Logger LOG = LoggerFactory.getLogger(ControllerVerticle.class);

    /** How often the sessions of nodes are checked; more often if sessions are short. */
    private static final long TICK_MS = 2_000;

    private static final long TICKS_IN_SESSION = 3;

    private final ControllerConfig config;
    private final MetadataLog log;
    private final MetadataPublisher images;
    private final Decommission decommission;
    private final VoterChanges votes;
    private final VoteKeeper voteKeeper;
    private final DepartedNodes departed;
    private final Consumer<String> nodeFailure;
    private final Controller controller;
    private final SecureRandom random = new SecureRandom();
    private final Map<Long, Promise<ControllerCall>> asked = new HashMap<>();
    private final Queue<ControllerEvent> events = new ArrayDeque<>();
    private final Promise<Void> controllerKnown = Promise.promise();
    private long nextRequest;
    private boolean stepping;

    /** The id of the timer that checks the nodes' sessions. It runs only while this node is the controller. */
    private @Nullable Long watchId;

    private volatile @Nullable MessageConsumer<?> consumer;

    /** The context on which the controller runs, or null before the start. */
    private volatile @Nullable Context home;

    private final Optional<Context> bus;
    private final NodeChannel<ControllerCall, ControllerCall> channel;

    /**
     * @param bus the context on which the event bus receives remote messages. The controller shares it, so that a
     *     heartbeat wakes only one event loop. If empty, it uses the verticle's context
     * @param votersMost the maximum number of voters in the metadata log
     * @param nodeFailure called once on this verticle's event loop, with the reason, when this node must stop
     */
    ControllerVerticle(
            Optional<Context> bus,
            NodeChannel<ControllerCall, ControllerCall> channel,
            ControllerConfig config,
            ConfigPolicy policy,
            MetadataLog log,
            int votersMost,
            MetadataPublisher images,
            Consumer<String> nodeFailure) {
        this.bus = bus;
        this.channel = channel;
        this.config = config;
        this.log = log;
        this.decommission = new Decommission(config.nodeId(), log, votersMost);
        this.departed = new DepartedNodes(config.liveness().replacementMs());
        this.votes = new VoterChanges(config.nodeId(), log);
        this.voteKeeper = new VoteKeeper(config.nodeId(), log, votersMost);
        this.images = images;
        this.nodeFailure = nodeFailure;
        this.controller = new Controller(config, policy);
    }

    /** Completes when the metadata log has a leader, so that requests can succeed. */
    public Future<Void> controllerKnown() {
        return controllerKnown.future();
    }

    @Override
    public Future<?> start() {
        Context mine = bus.orElse(context);
        home = mine;
        Promise<Void> taking = Promise.promise();
        mine.runOnContext(any -> {
            MessageConsumer<?> asked = channel.serve(config.nodeId(), this::onAsked);
            consumer = asked;
            asked.completion().onComplete(taking);
        });
        Future<Void> opened = vertx.executeBlocking(() -> {
            log.start(new LogEvents());
            return null;
        });
        return opened.compose(any -> taking.future());
    }

    /** Returns the controller's context. Call this after deployment. */
    Context context() {
        return Objects.requireNonNull(home, "not started");
    }

    /** Reports that a node's machine refuses connections, so its process has ended. Thread-safe. */
    public void ended(int nodeId) {
        Context mine = home;
        if (mine != null) {
            mine.runOnContext(any -> take(new Ended(nodeId)));
        }
    }

    /** Tells the controller that a majority of the voters misses a node. Must run on the controller's context. */
    void missed(VoterReports.Missing report) {
        take(new ControllerEvent.Missed(report));
    }

    /** Tells the controller which nodes need longer sessions. Must run on the controller's context. */
    void pauses(Map<Integer, Long> pausesMs) {
        take(new ControllerEvent.PausesKnown(pausesMs));
    }

    @Override
    public Future<?> stop() {
        context().runOnContext(any -> watch(false));
        Future<Void> closed = vertx.executeBlocking(() -> {
            log.close();
            return null;
        });
        MessageConsumer<?> taking = consumer;
        return taking == null ? closed : taking.unregister().eventually(() -> closed);
    }

    private Future<ControllerCall> onAsked(ControllerCall call) {
        if (call instanceof Ask ask && ask.request() instanceof UnregisterBroker unregister) {
            return decommission
                    .expel(vertx, unregister.nodeId())
                    .compose(expelled -> submit(unregister), failure -> Future.succeededFuture(refused(failure)));
        }
        if (call instanceof Ask ask) {
            if (ask.request() instanceof BrokerHeartbeat node) {
                voteKeeper.heard(node);
                if (node.wantShutdown()) {
                    take(new VotersKnown(voteKeeper.voters()));
                }
            }
            return submit(ask.request()).onSuccess(reply -> UnknownRacks.warnings(ask.request(), images.image())
                    .forEach(LOG::warn));
        }
        if (call instanceof AskVote vote) {
            return votes.set(vertx, vote)
                    .<ControllerCall>map(outcome -> new Answer(new Done(outcome), 0))
                    .otherwise(ControllerVerticle::refused);
        }
        return call instanceof AskQuorum
                ? Future.succeededFuture(new Quorum(log.describe()))
                : Future.failedFuture("not a request: " + call);
    }

    private void unregister(int departedNode) {
        decommission
                .expel(vertx, departedNode)
                .onSuccess(expelled ->
                        take(new Submitted(nextRequest++, new UnregisterBroker(departedNode), TopicIds.Seed.NONE)))
                .onFailure(failure -> LOG.info(
                        "node={} is away and was not removed from the metadata log yet: {}",
                        departedNode,
                        failure.getMessage()));
    }

    private Future<ControllerCall> submit(ControllerRequest request) {
        long id = nextRequest++;
        Promise<ControllerCall> response = Promise.promise();
        asked.put(id, response);
        take(new Submitted(id, request, seed(request)));
        return response.future();
    }

    /**
     * Returns the random seed for new topic ids. Requests that cannot create topics get none, because secure randomness
     * is too expensive for every heartbeat.
     */
    private TopicIds.Seed seed(ControllerRequest request) {
        return request instanceof CreateTopics
                        || request instanceof ChangeMirror
                        || request instanceof ControllerRequest.AttachTopic
                ? new TopicIds.Seed(random.nextLong(), random.nextLong())
                : TopicIds.Seed.NONE;
    }

    private static Answer refused(Throwable failure) {
        Errors error =
                failure instanceof QuorumChange.ElsewhereException ? Errors.NOT_CONTROLLER : Errors.REQUEST_TIMED_OUT;
        return new Answer(new Refused(Outcome.refused(error, String.valueOf(failure.getMessage()))), 0);
    }

    /**
     * Passes an event to the controller's state machine, and executes the effects. Events that the effects raise are
     * queued, so that steps never nest.
     */
    private void take(ControllerEvent event) {
        events.add(event);
        if (stepping) {
            return;
        }
        stepping = true;
        try {
            for (ControllerEvent next = events.poll(); next != null; next = events.poll()) {
                controller.step(next, SteadyClock.nowMs()).forEach(this::carryOut);
            }
        } finally {
            stepping = false;
        }
    }

    private void carryOut(ControllerEffect effect) {
        switch (effect) {
            case Append it -> append(it);
            case Publish it -> publish(it);
            case Reply it -> reply(it);
            case Resign it -> resign(it);
            case Fail it -> fail(it.reason());
        }
    }

    private void append(Append it) {
        // Only a failure needs handling here. After a success, the log delivers the entry to this node's listener, as
        // to all others.
        log.append(it.term(), it.entry()).whenComplete((index, failure) -> {
            if (failure != null) {
                context().runOnContext(any -> take(new AppendFailed(it.term(), String.valueOf(failure.getMessage()))));
            }
        });
    }

    private void publish(Publish it) {
        images.publish(it.position(), it.image());
        watch(it.image().controllerId() == config.nodeId());
        if (it.image().controllerId() >= 0) {
            controllerKnown.tryComplete();
        }
    }

    private void watch(boolean controls) {
        if (controls && watchId == null) {
            long tickMs = Math.min(TICK_MS, Math.max(1, config.liveness().sessionTimeoutMs() / TICKS_IN_SESSION));
            watchId = Metronome.setPeriodic(vertx, tickMs, () -> {
                take(new VotersKnown(Set.copyOf(log.voterIds())));
                take(new Ticked());
                voteKeeper.tick(vertx, images.image());
                if (isOnlyDemotedVoter()) {
                    resign(new Resign("it is demoted"));
                }
                departed.due(images.image(), SteadyClock.nowMs()).forEach(this::unregister);
            });

        } else if (!controls && watchId != null) {
            vertx.cancelTimer(watchId);
            watchId = null;
        }
    }

    /** Two demoted voters could pass the controller's role back and forth. */
    private boolean isOnlyDemotedVoter() {
        List<Integer> voters = log.voterIds();
        return voters.size() > 1
                && voters.stream()
                        .allMatch(it -> Demotion.of(it, images.image()).isPresent() == (it == config.nodeId()));
    }

    private void reply(Reply it) {
        Promise<ControllerCall> response = asked.remove(it.requestId());
        if (response != null) {
            response.complete(new Answer(it.reply(), it.version()));
        }
    }

    private void resign(Resign it) {
        // An append also fails during a planned handover. A demotion and a failed log have warnings of their own.
        LOG.info("node={} gives up being the controller: {}", config.nodeId(), it.reason());
        log.resign().whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.debug("node={} had already lost the controller's role", config.nodeId(), failure);
            }
        });
    }

    private void fail(String reason) {
        LOG.error("node={} stops: {}", config.nodeId(), reason);
        controllerKnown.tryFail(reason);
        nodeFailure.accept(reason);
    }

    /** Passes the callbacks of the log's threads to the event loop. */
    private final class LogEvents implements MetadataLog.Listener {

        @Override
        public void onRestored(LogPosition position, byte[] snapshot) {
            context().runOnContext(any -> take(new Restored(position, snapshot)));
        }

        @Override
        public void onCommitted(LogPosition position, byte[] entry) {
            context().runOnContext(any -> take(new Committed(position, entry)));
        }

        @Override
        public void onLeadership(long term, int leaderId) {
            context().runOnContext(any -> take(new LeadershipChanged(term, leaderId)));
        }

        @Override
        public void onFailed(Throwable cause) {
            context().runOnContext(any -> {
                LOG.error("node={} has lost the metadata log", config.nodeId(), cause);
                fail("The metadata log failed: " + cause.getMessage());
            });
        }

        @Override
        public MetadataLog.Snapshot snapshot() {
            return images.snapshot();
        }
    }
}
