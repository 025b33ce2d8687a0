// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

/**
 * One statement in a {@link RoomMessage}. A {@code room} is a {@link Room#id}. A {@code view} numbers one period in
 * which a node watches a room, so that the node can ignore what was sent for an earlier one.
 */
sealed interface RoomEntry {

    /** The sender has members or signals in a room. A node that watches it responds with {@link Watch}. */
    record Offer(String room) implements RoomEntry {}

    /** The sender needs this much of a room. A node that does not offer the room ignores that. */
    record Watch(String room, long view, Detail detail) implements RoomEntry {}

    /** The sender has sent its {@link Announcements} up to this number. */
    record Mark(long number) implements RoomEntry {}

    /** The sender has sent its responses to all that preceded a {@link Mark}. */
    record Confirm(long number) implements RoomEntry {}

    /** A change of the sender's part of a room. */
    sealed interface Change extends RoomEntry {
        String room();

        long view();
    }

    /** A member has become one of the sender's first, or has changed. */
    record Put(String room, long view, Seat seat) implements Change {}

    /** A member is no longer one of the sender's first. */
    record Remove(String room, long view, String member) implements Change {}

    /**
     * Follows each group of changes.
     *
     * @param detail what the sender sends; {@code NONE} if it no longer offers the room
     */
    record Count(String room, long view, Detail detail, int members) implements Change {}

    /**
     * Gives the place that a member had before it moved.
     *
     * @param isDisconnected true if the member's client has left the sender; its new node responds with {@link Moved}
     */
    record Place(String member, long arrival, long sinceMs, boolean isDisconnected) implements RoomEntry {

        static Place of(Seat seat, boolean isDisconnected) {
            return new Place(seat.id(), seat.arrival(), seat.member().sinceMs(), isDisconnected);
        }
    }

    /** A member's client is connected to the sender, so the receiver no longer counts it. */
    record Moved(String member) implements RoomEntry {}

    /** A signal for the receiver's listeners. */
    record Relay(Signals.Signal signal) implements RoomEntry {}

    /** Returns an estimate of this entry's size in a message. */
    default int bytes() {
        return switch (this) {
            case Put it -> it.seat().member().heapBytes();
            case Relay it -> it.signal().heapBytes();
            default -> 64;
        };
    }
}
