// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.vertx.core.json.JsonObject;
import java.util.Optional;

/**
 * The identity and addresses that a node announces in its greeting.
 *
 * @param address the advertised address of its cluster port
 * @param busId a random id for each start; empty for a release that publishes it only through Hazelcast
 * @param encrypts true if its event bus uses TLS
 */
public record NodeEndpoints(int nodeId, PeerAddress address, String busId, boolean encrypts) {

    private static final String NODE = "nodeId";
    private static final String ADDRESS = "address";
    private static final String BUS = "bus";
    private static final String ENCRYPTS = "tls";

    /** Returns the common fields of a greeting and its response. */
    JsonObject toJson() {
        return new JsonObject()
                .put(NODE, nodeId)
                .put(ADDRESS, address.toString())
                .put(BUS, busId)
                .put(ENCRYPTS, encrypts);
    }

    /** Reads the sender of a greeting or response. Returns empty if the message does not name one. */
    static Optional<NodeEndpoints> of(JsonObject message) {
        Integer node = message.getInteger(NODE);
        String address = message.getString(ADDRESS, "");
        return node == null || node < 0 || address.isEmpty()
                ? Optional.empty()
                : Optional.of(new NodeEndpoints(
                        node,
                        PeerAddress.parse(address),
                        message.getString(BUS, ""),
                        Boolean.TRUE.equals(message.getBoolean(ENCRYPTS))));
    }
}
