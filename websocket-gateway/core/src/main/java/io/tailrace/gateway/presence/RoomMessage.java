// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message of a {@link RoomLink}. The reply is the receiver's session number.
 *
 * @param sequence counts the sender's messages in the session, from 0
 * @param time the sender's logical clock
 */
record RoomMessage(int from, long session, long sequence, long time, List<RoomEntry> entries) {

    JsonObject toJson() {
        return JsonObject.of("from", from)
                .put("session", session)
                .put("sequence", sequence)
                .put("time", time)
                .put(
                        "entries",
                        new JsonArray(entries.stream().map(RoomMessage::encode).toList()));
    }

    /** Skips the kinds of entries, and the appended fields, of later releases. */
    static RoomMessage of(JsonObject json) {
        JsonArray encoded = json.getJsonArray("entries");
        List<RoomEntry> entries = new ArrayList<>(encoded.size());
        for (int i = 0; i < encoded.size(); i++) {
            RoomEntry entry = decode(encoded.getJsonArray(i));
            if (entry != null) {
                entries.add(entry);
            }
        }
        return new RoomMessage(
                json.getInteger("from"),
                json.getLong("session"),
                json.getLong("sequence"),
                json.getLong("time"),
                entries);
    }

    private static JsonArray encode(RoomEntry entry) {
        return switch (entry) {
            case RoomEntry.Offer it -> JsonArray.of("offer", it.room());
            case RoomEntry.Watch it ->
                JsonArray.of("watch", it.room(), it.view(), it.detail().name());
            case RoomEntry.Mark it -> JsonArray.of("mark", it.number());
            case RoomEntry.Confirm it -> JsonArray.of("confirm", it.number());
            case RoomEntry.Put(String room, long view, Seat seat) ->
                JsonArray.of("put", room, view, seat.member().toJson(), seat.arrival(), seat.version());
            case RoomEntry.Remove it -> JsonArray.of("remove", it.room(), it.view(), it.member());
            case RoomEntry.Count it ->
                JsonArray.of("count", it.room(), it.view(), it.detail().name(), it.members());
            case RoomEntry.Place it ->
                JsonArray.of("place", it.member(), it.arrival(), it.sinceMs(), it.isDisconnected());
            case RoomEntry.Moved it -> JsonArray.of("moved", it.member());
            case RoomEntry.Relay it -> JsonArray.of("signal", it.signal().toJson());
        };
    }

    private static @Nullable RoomEntry decode(JsonArray it) {
        return switch (it.getString(0)) {
            case "offer" -> new RoomEntry.Offer(it.getString(1));
            case "watch" -> new RoomEntry.Watch(it.getString(1), it.getLong(2), Detail.valueOf(it.getString(3)));
            case "mark" -> new RoomEntry.Mark(it.getLong(1));
            case "confirm" -> new RoomEntry.Confirm(it.getLong(1));
            case "put" ->
                new RoomEntry.Put(
                        it.getString(1),
                        it.getLong(2),
                        new Seat(Member.of(it.getJsonObject(3)), it.getLong(4), it.getLong(5)));
            case "remove" -> new RoomEntry.Remove(it.getString(1), it.getLong(2), it.getString(3));
            case "count" ->
                new RoomEntry.Count(it.getString(1), it.getLong(2), Detail.valueOf(it.getString(3)), it.getInteger(4));
            case "place" -> new RoomEntry.Place(it.getString(1), it.getLong(2), it.getLong(3), it.getBoolean(4));
            case "moved" -> new RoomEntry.Moved(it.getString(1));
            case "signal" -> new RoomEntry.Relay(Signals.Signal.of(it.getJsonObject(1)));
            default -> null;
        };
    }
}
