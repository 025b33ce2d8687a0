// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.tailrace.bench.Cleanup;
import io.tailrace.bench.Measure;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * Kills one of three serving nodes. Its subscribers have missed a message each, and resume at the others at once, while
 * those take over its partitions. Each turn has a new cluster, because a real one meets such a storm too rarely to compile for it.
 */
final class Failover {

    private static final int NODES = 3;

    private Failover() {}

    static void run(Arena arena, Sizes sizes) throws Exception {
        int clients = Math.max(NODES, sizes.clients().orElse(6_000));
        Arena.checkOpenFiles(clients);
        // Only the load's own JVM gains from the warm-up.
        arena.rounds(sizes.warmUps().orElse(1), sizes.rounds().orElse(3), side -> {
            try (Cleanup cluster = new Cleanup()) {
                return turn(arena.start(side, PushServer.Use.RESUMING, NODES, clients, cluster));
            }
        });
    }

    private static List<Measure> turn(Audience audience) throws Exception {
        audience.spreadOverNodes(audience.subscribers());
        audience.connect();
        audience.publishToAll();
        audience.awaitLive();
        audience.refreshPositions();

        List<Subscriber> moving = audience.subscribers().stream()
                .filter(it -> it.id() % NODES == NODES - 1)
                .toList();
        moving.forEach(Subscriber::disconnect);
        audience.publishToAll();
        audience.awaitQuiet();
        audience.killLastNode();
        audience.spreadOverNodes(moving);

        long handshakes = audience.fullHandshakes();
        TurnCost cost = new TurnCost(audience);
        Histogram tookNs = audience.connectAtOnce(moving);
        List<Measure> measures = new ArrayList<>(List.of(
                new Measure("failover.all_live", tookNs.getMaxValue() / 1e6, "ms"),
                new Measure("failover.half_live", tookNs.getValueAtPercentile(50) / 1e6, "ms"),
                new Measure("failover.full_handshakes", (double) (audience.fullHandshakes() - handshakes), "count")));
        measures.addAll(cost.end("failover", moving.size(), "µs/client"));

        audience.publishToAll();
        audience.awaitLive();
        return measures;
    }
}
