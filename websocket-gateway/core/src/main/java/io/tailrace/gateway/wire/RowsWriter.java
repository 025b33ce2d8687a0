// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import io.tailrace.gateway.session.Credit;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/** Encodes one {@code rows} frame of a table, without its type and id, or one server-sent event. */
public final class RowsWriter {
    private final View view;
    private final Credit.Grant limit;
    private final FramedRecord.Wrapper frames = new FramedRecord.Wrapper();
    private final FrameBytes rows = new FrameBytes(256);
    private final FrameBytes removed = new FrameBytes(0);
    private int count;

    public RowsWriter(View view, Credit.Grant limit) {
        this.view = view;
        this.limit = limit;
    }

    /** Returns the start of the frames of a subscription. */
    public static byte[] head(long id, View view) {
        byte[] head = ("{\"type\":\"rows\",\"id\":" + id + ",").getBytes(StandardCharsets.US_ASCII);
        return view.isPacked() ? Deflate.stored(head) : head;
    }

    public void add(int partition, Record record) {
        Encoding.whole(rows.raw(rows.size() == 0 ? "" : ","), partition, record, view.decoded(frames.wrap(record)));
        count++;
    }

    public void remove(@Nullable ByteBuffer key) {
        removed.raw(removed.size() == 0 ? "" : ",").value(key);
        count++;
    }

    public boolean isFull() {
        return count >= limit.records() || bytes() >= limit.bytes();
    }

    public int count() {
        return count;
    }

    public int bytes() {
        return rows.size() + removed.size();
    }

    public Buffer take(boolean resets, String state, String token) {
        boolean isEvent = view.encoding() == Encoding.EVENTS;
        Buffer body = new FrameBytes(bytes() + 2 * token.length() + 128)
                .raw(isEvent ? "event: rows\ndata: {" : "")
                .raw(resets ? "\"reset\":true,\"rows\":[" : "\"rows\":[")
                .append(rows, 0)
                .raw("],\"removed\":[")
                .append(removed, 0)
                .raw("],\"bytes\":" + bytes() + ",\"state\":\"" + state + "\",\"token\":\"" + token + "\"}")
                .raw(isEvent ? "\nid: " + token + "\n\n" : "")
                .take();
        return view.isPacked() ? Deflate.packed(body) : body;
    }
}
