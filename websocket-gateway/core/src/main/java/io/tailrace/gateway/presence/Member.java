// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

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

    /** Returns the estimated heap size. */
    int heapBytes() {
        return OVERHEAD_BYTES + id.length() + user.length() + name.length() + data.length() + room.keyBytes();
    }
}
