// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.tailrace.bench.Target;
import io.tailrace.bench.servers.LocalServer;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One side of the comparison, which a workload can start.
 *
 * @param description the server's version, and what it promises for a message
 * @param isVariant true for this build in another setup, which gets ratios of its own
 */
record Contender(String name, String description, boolean isVariant, Starter starter) {

    interface Starter {

        /** Starts the server as the given process, and returns when it is ready. */
        PushServer start(LocalServer process, PushServer.Use use) throws Exception;
    }

    Contender named(String other) {
        return new Contender(other, description, isVariant, starter);
    }

    /** Returns this side as the column of a table. */
    Target target() {
        return new Target(name, "", List.of(), Optional.empty(), Map.of(), List.of(), isVariant, List.of());
    }
}
