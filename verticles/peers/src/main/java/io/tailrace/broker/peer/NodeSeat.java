// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.vertx.core.json.JsonObject;
import java.util.Optional;

/**
 * Where a node is, and how its event bus is reached: what it says of itself when it greets.
 *
 * @param address of its cluster port, for others to dial
 * @param busId random for each start; empty for a node of a release that passes it only to Hazelcast
 * @param encrypts whether its event bus does
 */
public record NodeSeat(int nodeId, PeerAddress address, String busId, boolean encrypts) {

    private static final String NODE = "nodeId";
    private static final String ADDRESS = "address";
    private static final String BUS = "bus";
    private static final String ENCRYPTS = "tls";

    /** A greeting, or the answer to one, to which more can be added. */
    JsonObject toJson() {
        return new JsonObject()
                .put(NODE, nodeId)
                .put(ADDRESS, address.toString())
                .put(BUS, busId)
                .put(ENCRYPTS, encrypts);
    }

    /** Empty if the message does not name its sender. */
    static Optional<NodeSeat> of(JsonObject message) {
        Integer node = message.getInteger(NODE);
        String address = message.getString(ADDRESS, "");
        return node == null || node < 0 || address.isEmpty()
                ? Optional.empty()
                : Optional.of(new NodeSeat(
                        node,
                        PeerAddress.parse(address),
                        message.getString(BUS, ""),
                        Boolean.TRUE.equals(message.getBoolean(ENCRYPTS))));
    }
}
