// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.tailrace.bench.Measure;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * Lets all subscribers of one server resume at once, after each has missed a message. The first storm is reported by
 * itself, because a JVM meets a real one with code that it has not compiled yet.
 */
final class Storm {

    /** Storms are so far apart that a limit of 1,000 handshakes a second does not carry over into the next. */
    private static final long SPACING_NS_PER_CLIENT = 1_000_000;

    private final Audience audience;
    private final int clients;
    private final long absenceNs;
    private long lastConnectNs;

    private Storm(Audience audience, int clients, long absenceNs) {
        this.audience = audience;
        this.clients = clients;
        this.absenceNs = absenceNs;
    }

    static void run(Arena arena, Sizes sizes) throws Exception {
        int clients = sizes.clients().orElse(5_000);
        Arena.checkOpenFiles(clients);
        List<Storm> storms = new ArrayList<>();
        for (Audience audience : arena.startAll(PushServer.Use.RESUMING, clients)) {
            Storm storm = new Storm(audience, clients, sizes.turnNs(2));
            audience.connect();
            storm.leave();
            storms.add(storm);
        }
        arena.rounds(0, 1, side -> storms.get(side).turn("storm.first"));
        arena.rounds(sizes.warmUps().orElse(2), sizes.rounds().orElse(6), side -> storms.get(side)
                .turn("storm.later"));
    }

    private List<Measure> turn(String name) throws Exception {
        audience.publishToAll();
        audience.pause(lastConnectNs + clients * SPACING_NS_PER_CLIENT - System.nanoTime());
        audience.awaitQuiet();

        TurnCost cost = new TurnCost(audience);
        Histogram tookNs = audience.connectAtOnce(audience.subscribers());
        List<Measure> measures = new ArrayList<>(List.of(
                new Measure(name + ".all_live", tookNs.getMaxValue() / 1e6, "ms"),
                new Measure(name + ".half_live", tookNs.getValueAtPercentile(50) / 1e6, "ms")));
        measures.addAll(cost.end(name, clients, "µs/client"));
        leave();
        return measures;
    }

    /** Shows with one more message that all subscribers are live, cuts them off, and lets the server clean up. */
    private void leave() throws Exception {
        lastConnectNs = System.nanoTime();
        audience.publishToAll();
        audience.awaitLive();
        // Without this, positions would be as old as the first round, and each storm would have more to read.
        audience.refreshPositions();
        audience.disconnect();
        audience.pause(absenceNs);
        audience.awaitQuiet();
    }
}
