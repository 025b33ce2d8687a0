// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.health;

import io.tailrace.broker.time.Metronome;
import io.tailrace.cluster.health.ClusterProblems;
import io.tailrace.cluster.health.MetadataEvents;
import io.tailrace.cluster.health.ProblemTracker;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.protocol.health.ClusterEvent;
import io.tailrace.protocol.health.ClusterEvent.Origin;
import io.tailrace.protocol.health.ClusterHealth;
import io.tailrace.protocol.health.EventHistory;
import io.tailrace.protocol.health.NodeReport;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.health.ProblemCode;
import io.tailrace.protocol.health.Severity;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.event.Level;

/**
 * The one place that knows a node's problems and events. The status, {@code /readyz} and the metrics read it. It checks
 * on demand, after changes, and otherwise at a slow interval; it sends nothing to other nodes. Thread-safe.
 */
public final class HealthMonitor {

    private static final long INTERVAL_MS = 5_000;

    /** A check counts all partitions, so it follows a burst of changes only once in this time. */
    private static final long CHANGE_DELAY_MS = 1_000;

    private static final long MEASURE_TIMEOUT_MS = 1_000;
    private static final long STOP_TIMEOUT_MS = 5_000;

    /** Nodes that start together are not ready at the same time, so missing ones get no warning for this long. */
    private static final long START_MS = 60_000;

    /** Planned work never causes these, and no other part warns of them. */
    private static final Set<ProblemCode> WARNED = EnumSet.of(
            ProblemCode.DISK_HUNG,
            ProblemCode.DISK_FAILED,
            ProblemCode.DISK_FULL,
            ProblemCode.DISK_SLOW,
            ProblemCode.LINK_BROKEN,
            ProblemCode.CLIENTS_REFUSED,
            ProblemCode.CERTIFICATE_UNUSABLE,
            ProblemCode.CERTIFICATE_CHANGED,
            ProblemCode.CERTIFICATE_EXPIRING,
            ProblemCode.CERTIFICATE_EXPIRED);

    /**
     * The moment at which a node saw its own registration, which is some time before its monitor starts.
     *
     * @param steadyMs the steady clock
     * @param term that of the metadata log
     */
    public record Registration(long steadyMs, long term) {}

    private final Vertx vertx;
    private final Context context;
    private final int nodeId;
    private final MetadataView metadata;
    private final HealthSources sources;
    private final EventLog log;
    private final ClusterProblems clusterProblems;
    private final long startedMs = SteadyClock.nowMs();
    private final MetadataEvents changes;
    private final ProblemTracker tracker;

    private Future<?> measured = Future.succeededFuture();
    private long timerId = -1;
    private boolean isCheckScheduled;
    private boolean isStopping;
    private volatile boolean isStopped;
    private volatile List<Problem> problems = List.of();

    private HealthMonitor(
            Vertx vertx, Context context, int nodeId, MetadataView metadata, HealthSources sources, EventLog log) {
        this.vertx = vertx;
        this.context = context;
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.sources = sources;
        this.log = log;
        this.changes = new MetadataEvents(nodeId, metadata.image(), sources::describeSilence, this::record);
        this.clusterProblems =
                new ClusterProblems(sources::describeSilence, node -> changes.isRestarting(node, SteadyClock.nowMs()));
        this.tracker = new ProblemTracker(nodeId, this::record);
    }

    /**
     * Starts a monitor. Call this when the node has caught up with the metadata log, so that old records make no events.
     *
     * @param directory where the events are stored
     */
    public static Future<HealthMonitor> start(
            Vertx vertx,
            int nodeId,
            MetadataView metadata,
            HealthSources sources,
            Registration registration,
            Path directory) {
        Context context = ((VertxInternal) vertx).createEventLoopContext();
        EventLog log = new EventLog(context, directory);
        return log.load()
                .map(loaded -> new HealthMonitor(vertx, context, nodeId, metadata, sources, log).begin(registration));
    }

    /**
     * Adds a recovery from a lost majority to the events of a stopped node. It blocks.
     *
     * @param number identifies the recovery, so that the events of several survivors become one
     */
    public static void storeRecovery(Path directory, int nodeId, int number, List<Integer> survivors)
            throws IOException {
        ClusterEvent event = new ClusterEvent(
                System.currentTimeMillis(),
                nodeId,
                new Origin(number, number),
                "cluster-recovered",
                Severity.WARNING,
                Problem.NO_NODE,
                "",
                "the cluster was recovered from " + ClusterHealth.names(survivors) + " (recovery " + number
                        + "); changes that only other nodes had are lost");
        EventFile file = new EventFile(directory);
        List<ClusterEvent> all = new ArrayList<>(file.read());
        all.add(event);
        file.write(List.of(event), all);
    }

    private synchronized HealthMonitor begin(Registration registration) {
        long timeMs = System.currentTimeMillis();
        long registeredMs = timeMs - (SteadyClock.nowMs() - registration.steadyMs());
        long term = sources.term();
        changes.started(
                term,
                log.newest(EventHistory.MAX_EVENTS),
                registeredMs,
                term == registration.term() ? registeredMs : timeMs);
        metadata.onChange(this::onImage);
        onImage(metadata.image());
        timerId = Metronome.setPeriodic(vertx, INTERVAL_MS, this::tick);
        return this;
    }

    /** Runs on the controller's thread, which must not wait for this object's lock. */
    private void onImage(ClusterImage image) {
        if (!isStopped) {
            long term = sources.term();
            long timeMs = System.currentTimeMillis();
            context.runOnContext(any -> apply(image, term, timeMs));
        }
    }

    private synchronized void apply(ClusterImage image, long term, long timeMs) {
        changes.apply(image, term, timeMs, SteadyClock.nowMs());
        scheduleCheck();
    }

    private void scheduleCheck() {
        if (!isCheckScheduled && !isStopped) {
            isCheckScheduled = true;
            vertx.setTimer(CHANGE_DELAY_MS, due -> afterChanges());
        }
    }

    private synchronized void afterChanges() {
        isCheckScheduled = false;
        if (changes.tick(SteadyClock.nowMs())) {
            scheduleCheck();
        }
        check();
    }

    private void tick() {
        if (problems.stream().anyMatch(it -> it.is(ProblemCode.DISK_FULL))) {
            // Writers measure the space only while they try to write.
            measure().onComplete(any -> check());
        } else {
            check();
        }
    }

    /** Checks soon. A source calls this when the exact time of its change matters. */
    public void changed() {
        if (!isStopped) {
            context.runOnContext(any -> check());
        }
    }

    private synchronized NodeReport check() {
        // With a newer image, a problem would get its event before the change that has caused it.
        ClusterImage image = changes.image();
        List<Integer> voters = metadata.voters();
        List<Problem> found = new ArrayList<>(sources.problems());
        found.addAll(clusterProblems.find(nodeId, image, voters, metadata.moves(), sources.minInSync()));
        // A source may already have seen the next image, as with this node's own demotion.
        problems = tracker.update(found, metadata.image().version(), System.currentTimeMillis());
        List<BrokerImage> nodes = ClusterProblems.expectedNodes(image);
        return new NodeReport(
                nodeId,
                image.version(),
                sources.metadataAgeMs(),
                image.controllerId(),
                voters.stream().sorted().toList(),
                nodes.stream().map(BrokerImage::id).toList(),
                nodes.stream().filter(BrokerImage::fenced).map(BrokerImage::id).toList(),
                sources.syncMs(),
                problems);
    }

    /** Runs one measurement at a time, so that a hanging disk holds only one worker. */
    private synchronized Future<?> measure() {
        if (measured.isComplete()) {
            measured = sources.measure();
        }
        return measured;
    }

    /** Checks now, and completes on the caller's context. If a measurement hangs, the report has the last one. */
    public Future<NodeReport> report() {
        Promise<Object> ready = ((ContextInternal) vertx.getOrCreateContext()).promise();
        measure().timeout(MEASURE_TIMEOUT_MS, TimeUnit.MILLISECONDS).onComplete(any -> ready.complete());
        return ready.future().map(any -> check());
    }

    /** Returns the problems of the last check, worst first. */
    public List<Problem> problems() {
        return problems;
    }

    List<ClusterEvent> events(int limit) {
        return log.newest(limit);
    }

    private void record(ClusterEvent event) {
        if (isStopped) {
            return;
        }
        boolean missesNode =
                event.type().equals(MetadataEvents.FENCED) || event.code().equals(ProblemCode.NODE_UNREACHABLE.code());
        boolean isAlarming = missesNode
                ? !isStopping && SteadyClock.nowMs() - startedMs >= START_MS
                : ProblemCode.of(event.code()).filter(WARNED::contains).isPresent();
        log.add(event, isAlarming && event.severity() != Severity.INFO ? Level.WARN : Level.INFO);
    }

    /** Records that the node begins to stop. */
    public synchronized void stopping() {
        if (!isStopping) {
            isStopping = true;
            changes.stopping(System.currentTimeMillis());
        }
    }

    /** Stores the last events. It gives up on a disk that hangs, and never fails. */
    public synchronized Future<?> stop() {
        vertx.cancelTimer(timerId);
        changes.flush();
        isStopped = true;
        return log.drained().timeout(STOP_TIMEOUT_MS, TimeUnit.MILLISECONDS).otherwiseEmpty();
    }
}
