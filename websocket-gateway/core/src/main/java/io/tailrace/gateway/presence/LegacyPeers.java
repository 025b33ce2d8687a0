// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Presence with nodes before 0.6.0, which send all their members to every node, and expect the same. It does no I/O. */
final class LegacyPeers {

    /** Stands for all these nodes in a {@link ListMerge}. */
    private static final int ANY_NODE = -1;

    /** Marks the reports of a current node, which a node that has just been upgraded must ignore. */
    private static final String CURRENT = "current";

    private final int nodeId;
    private final OwnMembers own;
    private final Rooms.Host host;
    private final Attendance attendance = new Attendance();
    private final Map<Integer, PeerLink> links = new HashMap<>();
    private final Map<Integer, PeerMembers> peers = new HashMap<>();
    private long beatMs;

    LegacyPeers(int nodeId, OwnMembers own, Rooms.Host host) {
        this.nodeId = nodeId;
        this.own = own;
        this.host = host;
    }

    /** Sends this node's members to a node from now on. */
    void connect(int node) {
        if (!links.containsKey(node)) {
            PeerLink link = new PeerLink(own::find, own::ids, report -> host.request(
                            node, report.put("from", nodeId).put(CURRENT, true))
                    .map(Boolean.TRUE::equals));
            links.put(node, link);
            link.beat();
        }
    }

    void disconnect(int node) {
        links.remove(node);
    }

    void onOwnChange(String member) {
        links.values().forEach(link -> link.changed(member));
    }

    /** Applies a node's report, and returns the reply. */
    boolean receive(JsonObject report, long nowMs) {
        return report.containsKey(CURRENT)
                || peers.computeIfAbsent(report.getInteger("from"), node -> new PeerMembers(attendance, node))
                        .hear(report, nowMs);
    }

    void tick(long nowMs) {
        if (nowMs - beatMs >= Rooms.BEAT_MS) {
            beatMs = nowMs;
            links.values().forEach(PeerLink::beat);
        }
        Map.copyOf(peers).forEach((node, peer) -> {
            if (nowMs - peer.heardMs() > Rooms.SILENCE_MS) {
                forget(node);
            }
        });
    }

    /** Removes the members of a node. */
    void forget(int node) {
        peers.remove(node);
        attendance.at(node).forEach(id -> attendance.remove(node, id));
    }

    /** Gives a member of this node the place that it has at one of these. */
    void handOver(String id) {
        Member member = attendance.find(id);
        if (member != null) {
            own.inherit(RoomEntry.Place.of(seat(member), false));
        }
    }

    void addTo(ListMerge merge, Room room) {
        MemberList list = attendance.list(room, MemberList.LISTED);
        merge.add(ANY_NODE, list.members().stream().map(LegacyPeers::seat).toList(), list.size());
    }

    private static Seat seat(Member member) {
        return new Seat(member, Seat.timeOf(member.sinceMs()), 0);
    }

    List<Room> takeChanged() {
        return attendance.takeChanged();
    }

    long heapBytes() {
        return attendance.heapBytes();
    }
}
