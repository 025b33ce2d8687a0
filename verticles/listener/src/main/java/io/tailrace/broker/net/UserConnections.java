// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Finds a user's Kafka connections on all listeners of a node, also relayed ones and those on WebSockets. Thread-safe. */
public final class UserConnections {

    /** The loops that have connections. */
    private final Set<LoopConnections> loops = ConcurrentHashMap.newKeySet();

    void add(LoopConnections loop) {
        loops.add(loop);
    }

    void remove(LoopConnections loop) {
        loops.remove(loop);
    }

    /** Closes the connections of the user with this name, and returns their number. */
    public Future<Integer> disconnect(String user) {
        List<Future<Integer>> closed =
                loops.stream().map(it -> it.disconnect(user)).toList();
        return Future.all(closed)
                .map(all -> closed.stream().mapToInt(Future::result).sum());
    }
}
