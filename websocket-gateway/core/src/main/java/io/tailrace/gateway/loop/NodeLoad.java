// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonObject;
import java.util.stream.Stream;

/** What a node reports to another that wants to move clients. */
record NodeLoad(int node, State state, long connections) {

    enum State {
        SERVING,
        ISOLATED,
        /** The node starts, stops, has no gateway, or cannot be reached. */
        CLOSED,
        /** The node has not responded in time. */
        SILENT
    }

    static NodeLoad of(int node, JsonObject report) {
        String name = report.getString("state");
        State state = Stream.of(State.values())
                .filter(it -> it.name().equals(name))
                .findFirst()
                .orElse(State.CLOSED);
        return new NodeLoad(node, state, report.getLong("connections", 0L));
    }

    static NodeLoad of(int node, Throwable failure) {
        boolean isLate = failure instanceof ReplyException it && it.failureType() == ReplyFailure.TIMEOUT;
        return new NodeLoad(node, isLate ? State.SILENT : State.CLOSED, 0);
    }

    JsonObject toJson() {
        return JsonObject.of("state", state.name(), "connections", connections);
    }

    boolean takesClients() {
        return state == State.SERVING;
    }
}
