// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The last record of each batch of a view. A leader needs nothing else but the rows to continue.
 *
 * @param viewId differs from the topic's id after a mirror or a restore
 * @param places by partition of the source
 * @param isBuilt whether the view has reached the end of its source once
 * @param completeMs the view has applied all deletions of its rows that were written before this wall time
 */
record Checkpoint(Uuid viewId, Uuid sourceId, List<Place> places, boolean isBuilt, long completeMs, Contents contents) {

    private static final int VERSION = 1;

    /** The same fields while a {@link Fill} is open. Release 0.8.0 writes and expects this version then. */
    private static final int VERSION_WITH_FILL = 2;

    /**
     * The next offset to derive, with the epoch and the timestamp of what precedes it; each is -1 if unknown.
     *
     * @param gap the compacted range that may have left stale rows; null if there is none
     */
    record Place(long offset, int leaderEpoch, long timestampMs, @Nullable Gap gap) {
        static final Place START = new Place(0, -1, -1);

        Place(long offset, int leaderEpoch, long timestampMs) {
            this(offset, leaderEpoch, timestampMs, null);
        }

        Place with(@Nullable Gap other) {
            return new Place(offset, leaderEpoch, timestampMs, other);
        }

        private JsonArray encode() {
            JsonArray fields = JsonArray.of(offset, leaderEpoch, timestampMs);
            return gap == null
                    ? fields
                    : fields.add(JsonArray.of(gap.lastBeforeMs(), gap.untilOffset(), gap.untilMs()));
        }

        private static Place decode(JsonArray fields) {
            JsonArray gap = fields.size() > 3 ? fields.getJsonArray(3) : null;
            return new Place(
                    fields.getLong(0),
                    fields.getInteger(1),
                    fields.getLong(2),
                    gap == null ? null : new Gap(gap.getLong(0), gap.getLong(1), gap.getLong(2)));
        }
    }

    /** @param truncation the newest TRUNCATE that names no table, which also hides older records that other partitions still have */
    record Contents(
            long rows, long unreadableRows, String lastUnreadable, String keyShape, @Nullable Stamp truncation) {
        static final Contents EMPTY = new Contents(0, 0, "", "", null);
    }

    static Checkpoint first(Uuid viewId) {
        return new Checkpoint(viewId, Uuid.ZERO_UUID, List.of(), false, 0, Contents.EMPTY);
    }

    String encode(boolean hasFill) {
        JsonArray positions = new JsonArray();
        places.forEach(it -> positions.add(it.encode()));
        return new JsonObject()
                .put("version", hasFill ? VERSION_WITH_FILL : VERSION)
                .put("view", viewId.toString())
                .put("source", sourceId.toString())
                .put("positions", positions)
                .put("built", isBuilt)
                .put("completeMs", completeMs)
                .put("rows", contents.rows)
                .put("unreadableRows", contents.unreadableRows)
                .put("lastUnreadable", contents.lastUnreadable)
                .put("keys", contents.keyShape)
                .put("truncation", contents.truncation == null ? null : contents.truncation.hex())
                .encode();
    }

    static Checkpoint decode(String text) {
        JsonObject json = new JsonObject(text);
        if (json.getInteger("version") > VERSION_WITH_FILL) {
            throw new IllegalStateException(
                    "a later release has written the view, in version " + json.getInteger("version"));
        }
        List<Place> places = json.getJsonArray("positions").stream()
                .map(JsonArray.class::cast)
                .map(Place::decode)
                .toList();
        String truncation = json.getString("truncation");
        return new Checkpoint(
                Uuid.fromString(json.getString("view")),
                Uuid.fromString(json.getString("source")),
                places,
                json.getBoolean("built"),
                json.getLong("completeMs"),
                new Contents(
                        json.getLong("rows"),
                        json.getLong("unreadableRows"),
                        json.getString("lastUnreadable"),
                        json.getString("keys"),
                        truncation == null ? null : Stamp.ofHex(truncation)));
    }
}
