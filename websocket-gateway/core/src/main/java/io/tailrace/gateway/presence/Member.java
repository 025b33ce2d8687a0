// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.Base64;
import org.apache.kafka.common.Uuid;

/**
 * A subscriber that appears in a presence list.
 *
 * @param id stays the same if the client reconnects within seconds, to any node
 * @param room the room of the topic, or of the only key that it subscribed to
 * @param user empty if it did not log in
 * @param name the name that the client chose for itself; empty for none
 * @param data a JSON object
 */
public record Member(String id, Room room, String user, String name, String data, long sinceMs) {

    /** The estimated heap that one member takes, apart from its strings. */
    private static final int OVERHEAD_BYTES = 500;

    Member since(long earlierMs) {
        return new Member(id, room, user, name, data, earlierMs);
    }

    JsonObject toJson() {
        ByteBuffer key = room.key();
        byte[] bytes = new byte[key == null ? 0 : key.remaining()];
        if (key != null) {
            key.duplicate().get(bytes);
        }
        return new JsonObject()
                .put("id", id)
                .put("topic", room.topicId().toString())
                .put("key", key == null ? null : Base64.getEncoder().encodeToString(bytes))
                .put("user", user)
                .put("name", name)
                .put("data", data)
                .put("since", sinceMs);
    }

    static Member of(JsonObject json) {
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

    /** Returns the estimated heap size. */
    int heapBytes() {
        return OVERHEAD_BYTES + id.length() + user.length() + name.length() + data.length() + room.keyBytes();
    }
}
