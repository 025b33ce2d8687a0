// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import io.tailrace.gateway.decoding.Decoded;
import io.tailrace.gateway.decoding.RecordDecoder;
import io.tailrace.gateway.decoding.TopicSchemas;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * A stored record whose key or value may have been serialized with a schema of the registry. It is decoded lazily, and
 * only once for all subscribers that may use the same schemas.
 */
final class FramedRecord implements Record {

    private final Record stored;
    private final Map<TopicSchemas, RecordDecoder> decoders;
    private @Nullable TopicSchemas decodedBy;
    private @Nullable Decoded decoded;

    private FramedRecord(Record stored, Map<TopicSchemas, RecordDecoder> decoders) {
        this.stored = stored;
        this.decoders = decoders;
    }

    /** Creates the {@link FramedRecord}s of one read of the log, so that they share their schema decoders. */
    static final class Wrapper {
        private final Map<TopicSchemas, RecordDecoder> decoders = new HashMap<>(0);

        /** Wraps a record that may have a schema id, and returns any other unchanged. */
        Record wrap(Record record) {
            return RecordDecoder.mayNameSchema(record) ? new FramedRecord(record, decoders) : record;
        }
    }

    /**
     * Returns the record as decoded with its schema. Returns null if the record has no schema id, or if {@code schemas}
     * is null.
     */
    static @Nullable Decoded decoded(Record record, @Nullable TopicSchemas schemas) {
        return schemas != null && record instanceof FramedRecord framed ? framed.decodedBy(schemas) : null;
    }

    private @Nullable Decoded decodedBy(TopicSchemas schemas) {
        if (!schemas.equals(decodedBy)) {
            decoded = decoders.computeIfAbsent(schemas, RecordDecoder::new).decode(stored);
            decodedBy = schemas;
        }
        return decoded;
    }

    @Override
    public long offset() {
        return stored.offset();
    }

    @Override
    public int sequence() {
        return stored.sequence();
    }

    @Override
    public int sizeInBytes() {
        return stored.sizeInBytes();
    }

    @Override
    public long timestamp() {
        return stored.timestamp();
    }

    @Override
    public void ensureValid() {
        stored.ensureValid();
    }

    @Override
    public int keySize() {
        return stored.keySize();
    }

    @Override
    public boolean hasKey() {
        return stored.hasKey();
    }

    @Override
    public ByteBuffer key() {
        return stored.key();
    }

    @Override
    public int valueSize() {
        return stored.valueSize();
    }

    @Override
    public boolean hasValue() {
        return stored.hasValue();
    }

    @Override
    public ByteBuffer value() {
        return stored.value();
    }

    @Override
    public boolean hasMagic(byte magic) {
        return stored.hasMagic(magic);
    }

    @Override
    public boolean isCompressed() {
        return stored.isCompressed();
    }

    @Override
    public boolean hasTimestampType(TimestampType type) {
        return stored.hasTimestampType(type);
    }

    @Override
    public Header[] headers() {
        return stored.headers();
    }
}
