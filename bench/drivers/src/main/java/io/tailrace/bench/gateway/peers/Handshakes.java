// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.tailrace.bench.Measure;
import java.io.IOException;
import java.util.List;

/** Opens and resets WebSockets, one after the other and without a login. With TLS, the handshake is most of the cost. */
final class Handshakes {

    private Handshakes() {}

    static void run(Arena arena, Sizes sizes) throws Exception {
        int count = sizes.clients().orElse(1_000);
        List<Audience> servers = arena.startAll(PushServer.Use.BROADCAST, 0);
        arena.rounds(0, 1, side -> turn(servers.get(side), count, "handshakes.first"));
        arena.rounds(
                sizes.warmUps().orElse(0),
                sizes.rounds().orElse(6),
                side -> turn(servers.get(side), count, "handshakes.later"));
    }

    private static List<Measure> turn(Audience server, int count, String name) throws IOException {
        server.awaitQuiet();
        TurnCost cost = new TurnCost(server);
        for (int i = 0; i < count; i++) {
            server.openAndReset();
        }
        return cost.end(name, count, "µs/client");
    }
}
