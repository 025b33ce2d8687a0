// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.tailrace.bench.Cleanup;
import io.tailrace.bench.Measure;
import java.util.List;

/** Measures the resident memory of a new server, first empty, and then with subscribers that get no messages. */
final class IdleMemory {

    /** A Tailrace node returns free native memory every ten seconds. Nothing forces a garbage collection. */
    private static final double IDLE_S = 12;

    private IdleMemory() {}

    static void run(Arena arena, Sizes sizes) throws Exception {
        int clients = sizes.clients().orElse(10_000);
        Arena.checkOpenFiles(clients);
        arena.rounds(0, sizes.rounds().orElse(3), side -> {
            try (Cleanup turn = new Cleanup()) {
                Audience audience = arena.start(side, PushServer.Use.KEYED, clients, turn);
                audience.awaitQuiet();
                Measure empty = audience.memory("idle.empty");
                audience.connect();
                audience.pause(sizes.turnNs(IDLE_S));
                Measure full = audience.memory("idle.memory");
                // A server must not save memory by dropping subscribers.
                audience.publishToAll();
                audience.awaitLive();
                return List.of(
                        full,
                        empty,
                        new Measure("idle.per_client", (full.value() - empty.value()) * 1024 / clients, "KiB"),
                        new Measure("idle.retries", (double) audience.tally().retries, "count"));
            }
        });
    }
}
