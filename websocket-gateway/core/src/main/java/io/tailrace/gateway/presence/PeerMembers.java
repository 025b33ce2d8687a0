// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/** Applies the presence updates that another node's {@link PeerLink} sends. Belongs to one event loop. */
final class PeerMembers {

    private final Attendance attendance;
    private final int node;
    private String run = "";

    /**
     * During a full resend, the other node's previous members that it has not sent again yet. Those that remain at the
     * end are removed.
     */
    private Set<String> before = new HashSet<>();

    private long heardMs;

    PeerMembers(Attendance attendance, int node) {
        this.attendance = attendance;
        this.node = node;
    }

    long heardMs() {
        return heardMs;
    }

    static JsonObject json(Member member) {
        ByteBuffer key = member.room().key();
        byte[] bytes = new byte[key == null ? 0 : key.remaining()];
        if (key != null) {
            key.duplicate().get(bytes);
        }
        return new JsonObject()
                .put("id", member.id())
                .put("topic", member.room().topicId().toString())
                .put("key", key == null ? null : Base64.getEncoder().encodeToString(bytes))
                .put("user", member.user())
                .put("name", member.name())
                .put("data", member.data())
                .put("since", member.sinceMs());
    }

    static Member member(JsonObject json) {
        String key = json.getString("key");
        return new Member(
                json.getString("id"),
                new Room(
                        Uuid.fromString(json.getString("topic")),
                        key == null ? null : ByteBuffer.wrap(Base64.getDecoder().decode(key))),
                json.getString("user"),
                json.getString("name"),
                json.getString("data"),
                json.getLong("since"));
    }

    /**
     * Applies a message. Returns false if this node has missed the sender's last full resend, so that the sender must
     * resend all members.
     */
    boolean hear(JsonObject json, long nowMs) {
        heardMs = nowMs;
        if (json.getBoolean("begins")) {
            run = json.getString("run");
            before = new HashSet<>(attendance.at(node));
        } else if (!json.getString("run").equals(run)) {
            return false;
        }
        JsonArray in = json.getJsonArray("in");
        for (int i = 0; i < in.size(); i++) {
            Member member = member(in.getJsonObject(i));
            attendance.add(node, member);
            before.remove(member.id());
        }
        json.getJsonArray("out").forEach(id -> attendance.remove(node, String.valueOf(id)));
        if (!json.getBoolean("more")) {
            before.forEach(id -> attendance.remove(node, id));
            before.clear();
        }
        return true;
    }
}
