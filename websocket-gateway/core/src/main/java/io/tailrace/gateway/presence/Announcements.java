// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The entries that every other node must get once: the rooms that this node offers or watches, and its disconnected
 * members. An entry stays for as long as it is true. So a link needs only a position here instead of a queue, and a new
 * session starts from position 0.
 */
final class Announcements {

    private final NavigableMap<Long, RoomEntry> entries = new TreeMap<>();
    private long last;

    /** Returns the entry's number, which is above 0. */
    long add(RoomEntry entry) {
        entries.put(++last, entry);
        return last;
    }

    /** Changes an entry for the nodes that have not got it yet. */
    void replace(long number, RoomEntry entry) {
        entries.replace(number, entry);
    }

    void remove(long number) {
        entries.remove(number);
    }

    Map.@Nullable Entry<Long, RoomEntry> after(long number) {
        return entries.higherEntry(number);
    }

    long last() {
        return last;
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }
}
