// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.health;

import io.tailrace.protocol.health.ClusterEvent;
import io.tailrace.protocol.health.ClusterEvent.Origin;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.health.ProblemCode;
import io.tailrace.protocol.health.Severity;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Remembers since when each problem has lasted, and creates an event when one begins or ends. */
public final class ProblemTracker {

    /** A start or an election may leave a node without a controller for this long, which makes no event. */
    private static final long ELECTION_MS = 3_000;

    private final int nodeId;
    private final Consumer<ClusterEvent> events;
    private final Set<String> announced = new HashSet<>();
    private Map<String, Problem> open = Map.of();

    /** Starts at 0, because a problem that the first update finds may have begun at any version, and others may have seen that. */
    private long version;

    public ProblemTracker(int nodeId, Consumer<ClusterEvent> events) {
        this.nodeId = nodeId;
        this.events = events;
    }

    /** Returns the problems with their start times, worst first. Those with the same code and node become one. */
    public List<Problem> update(List<Problem> found, long imageVersion, long timeMs) {
        Origin origin = Origin.between(version, imageVersion);
        Map<String, Problem> now = new LinkedHashMap<>();
        found.stream().sorted(Problem.WORST_FIRST).forEach(problem -> {
            Problem known = open.get(problem.key());
            now.merge(problem.key(), problem.since(known == null ? timeMs : known.sinceMs()), Problem::and);
        });
        for (Problem problem : open.values()) {
            announceIfDue(problem, origin, timeMs);
            if (!now.containsKey(problem.key()) && announced.remove(problem.key())) {
                emit(
                        problem,
                        timeMs,
                        origin,
                        "problem-ended",
                        Severity.INFO,
                        describeEnd(problem, now.values(), timeMs));
            }
        }
        now.values().forEach(problem -> announceIfDue(problem, origin, timeMs));
        open = now;
        version = imageVersion;
        return List.copyOf(now.values());
    }

    private void announceIfDue(Problem problem, Origin origin, long timeMs) {
        boolean isDue = !problem.is(ProblemCode.NO_CONTROLLER) || timeMs - problem.sinceMs() >= ELECTION_MS;
        if (isDue && announced.add(problem.key())) {
            String message = problem.code() + " has begun: " + problem.describe();
            emit(problem, problem.sinceMs(), origin, "problem-began", problem.severity(), message);
        }
    }

    private String describeEnd(Problem problem, Collection<Problem> remaining, long timeMs) {
        if (problem.node() == Problem.NO_NODE) {
            return problem.code() + " has ended"; // this node may have missed its start, so it gives no duration
        }
        for (Problem next : remaining) {
            boolean replaces = (next.is(ProblemCode.NODE_DOWN) && next.node() == problem.node())
                    || next.is(ProblemCode.NO_CONTROLLER);
            if (problem.is(ProblemCode.NODE_UNREACHABLE) && replaces) {
                return problem.code() + " of node " + problem.node() + " has turned into " + next.code() + " of node "
                        + next.node();
            }
        }
        return problem.code() + " has ended for node " + problem.node() + ", after "
                + Math.max(0, timeMs - problem.sinceMs()) / 1_000 + " s";
    }

    private void emit(Problem problem, long timeMs, Origin origin, String type, Severity severity, String message) {
        // MetadataEvents reports fenced nodes.
        if (!problem.is(ProblemCode.NODE_DOWN) && !problem.is(ProblemCode.NODE_STOPPED)) {
            events.accept(
                    new ClusterEvent(timeMs, nodeId, origin, type, severity, problem.node(), problem.code(), message));
        }
    }
}
