// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.MirrorChange;
import io.tailrace.cluster.metadata.MirrorState;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.mirror.MirrorProtocol;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the commands and the rounds of the mirror on the controller's node, one at a time: no round commits old offsets during a switch. */
final class MirrorCommands {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorCommands.class);

    /** The command line waits 30 s for a response. */
    private static final long PATIENCE_MS = 20_000;

    private static final long FIRST_ROUND_MS = 5_000;
    private static final long URGENT_MS = 3_000;
    private static final long QUIET_MS = 1_000;
    private static final long LONGEST_QUIET_MS = 15_000;

    private final Vertx vertx;
    private final OwnCluster own;
    private final Supplier<Optional<MirrorRounds>> mirror;
    private Future<?> last = Future.succeededFuture();

    /** @param mirror as the newest image defines it */
    MirrorCommands(Vertx vertx, OwnCluster own, Supplier<Optional<MirrorRounds>> mirror) {
        this.vertx = vertx;
        this.own = own;
        this.mirror = mirror;
    }

    /** Runs a round, unless another or a command is under way. */
    void round() {
        if (last.isComplete() && own.isController()) {
            queueRound().onFailure(bug -> LOG.error("a round of the mirror failed", bug));
        }
    }

    private Future<Void> queueRound() {
        return queue(() -> mirror.get().map(it -> it.run().<Void>mapEmpty()).orElseGet(Future::succeededFuture));
    }

    private <T> Future<T> queue(Supplier<Future<T>> work) {
        return after(last, work);
    }

    /** For commands without the source, which a round may wait for. A round commits no offsets in a topic that is switched. */
    private <T> Future<T> queueUrgent(Supplier<Future<T>> work) {
        return after(last.timeout(URGENT_MS, TimeUnit.MILLISECONDS), work);
    }

    private <T> Future<T> after(Future<?> earlier, Supplier<Future<T>> work) {
        Future<T> next = earlier.transform(before -> work.get());
        last = next;
        return next;
    }

    /** Returns the lines of the report. */
    Future<List<String>> run(String command, Map<String, String> arguments, boolean isDryRun) {
        long deadlineMs = System.currentTimeMillis() + PATIENCE_MS;
        if (isDryRun && !command.equals(MirrorProtocol.SWITCH)) {
            throw new MirrorException("Only the switch has a dry run.");
        }
        Future<List<String>> done =
                switch (command) {
                    case MirrorProtocol.START -> start(MirrorSettings.parse(arguments));
                    case MirrorProtocol.SWITCH ->
                        arguments.containsKey(MirrorProtocol.FORCE)
                                ? queueUrgent(() -> switchTopics(arguments, isDryRun, deadlineMs))
                                : queue(() -> switchTopics(arguments, isDryRun, deadlineMs));
                    case MirrorProtocol.STOP -> stop(arguments.containsKey(MirrorProtocol.DELETE));
                    default -> throw new MirrorException("This release has no such command for mirrors.");
                };
        return isDryRun ? done : done.onSuccess(report -> LOG.info("mirror: {}", String.join(" ", report)));
    }

    /** Waits a moment for the first round, so that the status has the topics. */
    private Future<List<String>> start(MirrorSettings settings) {
        return new MirrorStart(vertx, own).run(settings).compose(report -> queueRound()
                .timeout(FIRST_ROUND_MS, TimeUnit.MILLISECONDS)
                .otherwiseEmpty()
                .map(report));
    }

    private Future<List<String>> switchTopics(Map<String, String> arguments, boolean isDryRun, long deadlineMs) {
        Set<String> named = arguments.keySet().stream()
                .filter(key -> key.startsWith(MirrorProtocol.TOPIC))
                .map(key -> key.substring(MirrorProtocol.TOPIC.length()))
                .collect(Collectors.toSet());
        List<String> unknown = named.stream()
                .filter(name -> own.image()
                        .topic(name)
                        .flatMap(MirrorState::of)
                        .filter(it -> !it.isRestore())
                        .isEmpty())
                .toList();
        if (!unknown.isEmpty()) {
            throw new MirrorException("These topics are not mirrored: " + MirrorSteps.some(unknown)
                    + ". tailrace mirror status lists those that are.");
        }
        boolean isForced = arguments.containsKey(MirrorProtocol.FORCE);
        // A topic may be younger than the last round.
        Future<?> discovered = named.isEmpty() && !isForced ? discover() : Future.succeededFuture();
        return discovered.compose(done -> {
            List<TopicImage> copies = own.following().stream()
                    .filter(it -> named.isEmpty() || named.contains(it.name()))
                    .toList();
            if (copies.isEmpty()) {
                return Future.succeededFuture(List.of("No topic is left to switch."));
            }
            MirrorSwitch change = new MirrorSwitch(vertx, own, copies, deadlineMs);
            if (isForced) {
                return change.force(isDryRun);
            }
            MirrorRounds rounds = mirror.get()
                    .orElseThrow(() -> new MirrorException(
                            "The mirror is stopped. Start it again, or add --force to switch with what is copied."));
            return isDryRun ? change.rehearse(rounds, quietMs(arguments)) : change.run(rounds, quietMs(arguments));
        });
    }

    /** The switch reports a source that cannot be reached. */
    private Future<?> discover() {
        return mirror.get()
                .map(MirrorRounds::source)
                .<Future<?>>map(source -> source.topics(null)
                        .compose(topics -> new TopicCopy(source, own).run(topics, new MirrorNotes()))
                        .otherwiseEmpty())
                .orElseGet(Future::succeededFuture);
    }

    private static long quietMs(Map<String, String> arguments) {
        String text = arguments.getOrDefault(MirrorProtocol.QUIET_MS, Long.toString(QUIET_MS));
        if (!text.matches("[1-9][0-9]{0,4}") || Long.parseLong(text) > LONGEST_QUIET_MS) {
            throw new MirrorException("--quiet-ms takes a number from 1 to " + LONGEST_QUIET_MS + ".");
        }
        return Long.parseLong(text);
    }

    private Future<List<String>> stop(boolean deletes) {
        return queueUrgent(() -> own.change(new MirrorChange.Define(Map.of())).compose(stopped -> {
            List<TopicImage> left = own.following();
            String stop = "The mirror is stopped, and its login is removed.";
            String topics = MirrorSteps.count(left.size(), "topic");
            if (left.isEmpty() || !deletes) {
                return Future.succeededFuture(
                        left.isEmpty()
                                ? List.of(stop)
                                : List.of(
                                        stop,
                                        "Not switched and read-only: " + topics
                                                + ". Start the mirror again to continue, or add --delete."));
            }
            return own.change(new ControllerRequest.DeleteTopics(left.stream()
                            .map(it -> ControllerRequest.TopicRef.identified(it.id()))
                            .toList()))
                    .map(List.of(stop, "Deleted the copies of " + topics + "."));
        }));
    }
}
