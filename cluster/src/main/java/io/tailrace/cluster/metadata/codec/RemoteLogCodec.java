// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata.codec;

import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the tiered storage metadata of a partition for {@link MetadataRecordCodec} (the {@code remote log} and
 * {@code spans} rules of its grammar). The indexes of uploaded objects use the same encoding for their lists of spans.
 */
public final class RemoteLogCodec {
    private RemoteLogCodec() {}

    public static byte[] encode(List<RemoteSpan> spans) {
        ByteWriter out = new ByteWriter(64);
        writeSpans(spans, out);
        return out.toBytes();
    }

    /** Decodes a list of spans (offset ranges in the remote store) that starts at byte {@code from}. */
    public static List<RemoteSpan> decode(byte[] bytes, int from) {
        return readSpans(new ByteReader(bytes, from, bytes.length));
    }

    /** Writes a record, and returns its type. A log without origins keeps the type that earlier releases can read. */
    static int write(MetadataRecord.RemoteLogChanged record, ByteWriter out) {
        out.uuid(record.topicId());
        out.varint(record.partition());
        if (record.log().origins().isEmpty()) {
            write(record.log(), out);
            return 61;
        }
        writeWithOrigins(record.log(), out);
        return 62;
    }

    private static void write(RemoteLog log, ByteWriter out) {
        out.uvarint(log.generation());
        out.uvarint(log.startOffset());
        out.uvarint(log.endOffset());
        out.varint(log.lastEpoch());
        writeSpans(log.spans(), out);
    }

    static RemoteLog read(ByteReader in) {
        return new RemoteLog(in.uvarint(), in.uvarint(), in.uvarint(), in.varint32(), readSpans(in));
    }

    static void writeWithOrigins(RemoteLog log, ByteWriter out) {
        write(log, out);
        out.uvarint(log.origins().size());
        for (RemoteLog.Origin origin : log.origins()) {
            out.uuid(origin.storeId());
            out.uuid(origin.topicId());
            out.uvarint(origin.generation());
            out.uvarint(origin.endOffset());
        }
    }

    static RemoteLog readWithOrigins(ByteReader in) {
        RemoteLog log = read(in);
        List<RemoteLog.Origin> origins = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            origins.add(new RemoteLog.Origin(in.uuid(), in.uuid(), in.uvarint(), in.uvarint()));
        }
        return new RemoteLog(
                log.generation(), log.startOffset(), log.endOffset(), log.lastEpoch(), log.spans(), origins);
    }

    private static void writeSpans(List<RemoteSpan> spans, ByteWriter out) {
        out.uvarint(spans.size());
        for (RemoteSpan span : spans) {
            out.u8(span.level());
            out.uvarint(span.startOffset());
            out.uvarint(span.endOffset() - span.startOffset());
            out.uvarint(span.bytes());
            out.varint(span.maxTimestampMs());
            out.varint(span.object().leaderEpoch());
            out.i64(span.object().nonce());
            out.varint(span.object().recordBytes());
            out.varint(span.object().indexBytes());
        }
    }

    private static List<RemoteSpan> readSpans(ByteReader in) {
        int count = in.count();
        List<RemoteSpan> spans = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int level = in.u8();
            long start = in.uvarint();
            spans.add(new RemoteSpan(
                    level,
                    start,
                    start + in.uvarint(),
                    in.uvarint(),
                    in.varint(),
                    new RemoteSpan.ObjectRef(in.varint32(), in.i64(), in.varint32(), in.varint32())));
        }
        return spans;
    }
}
