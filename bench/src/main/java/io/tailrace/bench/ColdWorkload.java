// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Starts new nodes, and floods them as soon as they form a cluster, as after a deployment. It reports each of several
 * consecutive turns of {@link FloodWorkload}, and then kills the nodes.
 */
record ColdWorkload(long turnMs) implements Workload.OneShot {
    private static final List<String> TURNS = List.of("first", "second", "third", "fourth");
    private static final Set<String> REPORTED = Set.of("flood.acknowledged", "flood.cpu_per_record");

    @Override
    public String name() {
        return Suite.COLD;
    }

    @Override
    public boolean startsBroker() {
        return true;
    }

    @Override
    public boolean canStart(Target target) {
        return !target.members().isEmpty();
    }

    /** The nodes end within a round, so their CPU time cannot be told from that of other processes. */
    @Override
    public boolean needsIdleMachine() {
        return false;
    }

    @Override
    public List<Measure> run(Target target, Progress progress) throws Exception {
        QuietDisk.await();
        try (Cleanup cleanup = new Cleanup()) {
            List<StartedBroker> nodes = new ArrayList<>();
            for (Target member : target.members()) {
                StartedBroker node = StartedBroker.start(member, false);
                cleanup.add(node::kill);
                nodes.add(node);
            }
            for (StartedBroker node : nodes) {
                node.awaitAnswer();
            }
            Clients.awaitCluster(target);
            List<Measure> measures = new ArrayList<>(
                    List.of(new Measure("cold.start", nodes.getFirst().wallS(), "s")));

            Session flood = new FloodWorkload(turnMs)
                    .open(target.withPids(nodes.stream().map(StartedBroker::pid).toList()));
            cleanup.add(flood::close);
            for (String turn : TURNS) {
                flood.turn(progress);
                flood.endRound(true).stream()
                        .filter(it -> REPORTED.contains(it.name()))
                        .forEach(it -> measures.add(renamed(it, "cold." + turn)));
            }
            flood.totals().stream()
                    .filter(it -> it.unit().equals("count"))
                    .forEach(it -> measures.add(renamed(it, "cold")));
            return measures;
        }
    }

    private static Measure renamed(Measure measure, String prefix) {
        return new Measure(prefix + measure.name().substring(Suite.FLOOD.length()), measure.value(), measure.unit());
    }
}
