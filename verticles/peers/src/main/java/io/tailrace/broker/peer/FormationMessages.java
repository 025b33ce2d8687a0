// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The messages of {@link ClusterFormation}, which are small JSON objects. Nodes of different releases exchange them, so a
 * missing field has a default, and an unknown one is ignored.
 *
 * <p>A cluster id is the text of a {@link io.tailrace.broker.quorum.Lineage}. It is empty until the sender has found its
 * cluster, and a directory id is empty until the sender has opened its data.
 */
final class FormationMessages {

    private FormationMessages() {}

    /**
     * A greeting.
     *
     * @param isCandidate true if the sender asks for consent to begin a cluster
     */
    record Hello(Optional<NodeEndpoints> sender, String clusterId, boolean isCandidate, String directoryId) {

        /** Asks which node runs at an address. It names no sender, so that it causes no probe in return. */
        static final Hello PROBE = new Hello(Optional.empty(), "", false, "");

        Buffer encode() {
            return sender.map(it -> it.toJson()
                            .put("clusterId", clusterId)
                            .put("candidate", isCandidate)
                            .put("directoryId", directoryId))
                    .orElseGet(JsonObject::new)
                    .toBuffer();
        }

        static Hello decode(Buffer bytes) {
            JsonObject json = parse(bytes);
            return new Hello(
                    NodeEndpoints.of(json),
                    json.getString("clusterId", ""),
                    isSet(json, "candidate"),
                    json.getString("directoryId", ""));
        }
    }

    /**
     * The response to a greeting.
     *
     * @param duplicateOf the address of another process that has the greeting node's id
     * @param founders see {@link FormationVote#founderCount}
     * @param leaderId -1 if the sender knows no leader of the metadata log
     * @param leaderAddress empty if the sender leads, or does not know the address
     */
    record Reply(
            Optional<NodeEndpoints> sender,
            String clusterId,
            String directoryId,
            Optional<String> duplicateOf,
            boolean consents,
            int founders,
            int leaderId,
            Optional<PeerAddress> leaderAddress,
            FromLeader fromLeader) {

        /** The response of a node that must not count as a founder. */
        static final Reply ANONYMOUS =
                new Reply(Optional.empty(), "", "", Optional.empty(), false, 0, -1, Optional.empty(), FromLeader.NONE);

        boolean isFromLeaderOf(String cluster) {
            return clusterId.equals(cluster)
                    && sender.filter(it -> it.nodeId() == leaderId).isPresent();
        }

        Buffer encode() {
            if (sender.isEmpty()) {
                return new JsonObject().toBuffer();
            }
            JsonObject json = sender.get().toJson().put("directoryId", directoryId);
            duplicateOf.ifPresent(it -> json.put("duplicateOf", it));
            json.put("consent", consents).put("founders", founders);
            leaderAddress.ifPresent(it -> json.put("leaderAddress", it.toString()));
            fromLeader.addTo(json);
            return json.put("clusterId", clusterId).put("leaderId", leaderId).toBuffer();
        }

        static Reply decode(Buffer bytes) {
            JsonObject json = parse(bytes);
            return new Reply(
                    NodeEndpoints.of(json),
                    json.getString("clusterId", ""),
                    json.getString("directoryId", ""),
                    Optional.ofNullable(json.getString("duplicateOf")),
                    isSet(json, "consent"),
                    Objects.requireNonNullElse(json.getInteger("founders"), 0),
                    Objects.requireNonNullElse(json.getInteger("leaderId"), -1),
                    Optional.ofNullable(json.getString("leaderAddress")).map(PeerAddress::parse),
                    FromLeader.of(json));
        }
    }

    /**
     * The fields that the leader of the metadata log adds to its response.
     *
     * @param peers the addresses that it knows; a second process with a node's id does not get them
     * @param absentInTerm its term if the greeting node is no member; otherwise -1
     * @param isDisplaced true if it has a member with the greeting node's id and another directory
     */
    record FromLeader(Optional<List<PeerAddress>> peers, long absentInTerm, boolean isDisplaced) {

        static final FromLeader NONE = new FromLeader(Optional.empty(), -1, false);

        private void addTo(JsonObject json) {
            peers.ifPresent(all -> json.put(
                    "peers",
                    new JsonArray(all.stream().map(PeerAddress::toString).toList())));
            if (absentInTerm >= 0) {
                json.put("absentInTerm", absentInTerm);
            }
            if (isDisplaced) {
                json.put("displaced", true);
            }
        }

        private static FromLeader of(JsonObject json) {
            return new FromLeader(
                    Optional.ofNullable(json.getJsonArray("peers")).map(all -> all.stream()
                            .map(it -> PeerAddress.parse(it.toString()))
                            .toList()),
                    Objects.requireNonNullElse(json.getLong("absentInTerm"), -1L),
                    isSet(json, "displaced"));
        }
    }

    /**
     * Asks the leader for admission to the metadata log. The response is empty, or a failure.
     *
     * @param observes true if the node is never to vote
     */
    record Join(int nodeId, String directoryId, PeerAddress address, String clusterId, boolean observes) {

        Buffer encode() {
            return new JsonObject()
                    .put("nodeId", nodeId)
                    .put("directoryId", directoryId)
                    .put("address", address.toString())
                    .put("clusterId", clusterId)
                    .put("observes", observes)
                    .toBuffer();
        }

        static Join decode(Buffer bytes) {
            JsonObject json = parse(bytes);
            return new Join(
                    Objects.requireNonNullElse(json.getInteger("nodeId"), -1),
                    json.getString("directoryId", ""),
                    PeerAddress.parse(json.getString("address", "")),
                    json.getString("clusterId", ""),
                    isSet(json, "observes"));
        }
    }

    private static boolean isSet(JsonObject json, String field) {
        return Boolean.TRUE.equals(json.getBoolean(field));
    }

    private static JsonObject parse(Buffer bytes) {
        try {
            return bytes.length() == 0 ? new JsonObject() : bytes.toJsonObject();
        } catch (DecodeException | ClassCastException e) {
            throw new IllegalArgumentException("not a message of a node: " + e.getMessage(), e);
        }
    }
}
