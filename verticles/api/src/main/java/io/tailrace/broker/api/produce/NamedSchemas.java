// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tailrace.cluster.config.SchemaSettings;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.append.RecordInspector;
import io.tailrace.schemas.SchemaFrame;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Collects the schemas that the records of one batch name. A record that names the same id as the one before costs one comparison. */
final class NamedSchemas implements RecordInspector {

    /** The maximum number of schemas in one batch, because each costs a lookup on an event loop. */
    static final int MAX_SCHEMAS = 256;

    /**
     * @param guid null if the record names an id
     * @param firstRecord the index of the first record that names it
     */
    record Name(SchemaSettings part, int id, @Nullable UUID guid, int firstRecord) {
        @Override
        public String toString() {
            return guid == null ? "id " + id : "GUID " + guid;
        }
    }

    private static final byte[] KEY_HEADER = SchemaFrame.KEY_HEADER.getBytes(US_ASCII);
    private static final byte[] VALUE_HEADER = SchemaFrame.VALUE_HEADER.getBytes(US_ASCII);
    private static final int ID_BYTES = 5;

    private final TopicImage topic;
    private final Part key;
    private final Part value;
    private final List<Name> names = new ArrayList<>(2);

    /** The key or value that the current header refers to, or null. */
    private @Nullable Part ofHeader;

    private @Nullable String problem;

    private NamedSchemas(TopicImage topic) {
        this.topic = topic;
        this.key = new Part(SchemaSettings.KEY);
        this.value = new Part(SchemaSettings.VALUE);
    }

    /** Returns null if the topic validates neither keys nor values. */
    static @Nullable NamedSchemas ifDemanded(TopicImage topic) {
        return SchemaSettings.VALUE.validates(topic.configs()) || SchemaSettings.KEY.validates(topic.configs())
                ? new NamedSchemas(topic)
                : null;
    }

    TopicImage topic() {
        return topic;
    }

    /** Returns the distinct schemas. */
    List<Name> names() {
        return names;
    }

    /** Returns the reason why the batch is invalid regardless of the registry's content, or null. */
    @Nullable
    String problem() {
        return problem;
    }

    @Override
    public void begin() {
        names.clear();
        problem = null;
        key.lastId = SchemaFrame.NO_ID;
        value.lastId = SchemaFrame.NO_ID;
    }

    @Override
    public void field(Field field, byte[] page, int at, int length) {
        if (field == Field.KEY) {
            key.see(page, at, length);
        } else if (field == Field.VALUE) {
            value.see(page, at, length);
        } else if (field == Field.HEADER_NAME) {
            ofHeader = is(VALUE_HEADER, page, at, length) ? value : is(KEY_HEADER, page, at, length) ? key : null;
        } else if (ofHeader != null && length >= 0) {
            ofHeader.id = id(page, at, length);
            ofHeader.guid = SchemaFrame.guid(ByteBuffer.wrap(page, at, Math.min(length, VISIBLE_BYTES)));
        }
    }

    private static boolean is(byte[] name, byte[] page, int at, int length) {
        return length == name.length && Arrays.equals(name, 0, length, page, at, at + length);
    }

    private static int id(byte[] page, int at, int length) {
        if (length < ID_BYTES || page[at] != 0 || page[at + 1] < 0) {
            return SchemaFrame.NO_ID;
        }
        return page[at + 1] << 24 | (page[at + 2] & 0xff) << 16 | (page[at + 3] & 0xff) << 8 | (page[at + 4] & 0xff);
    }

    @Override
    public void endOfRecord(int index) {
        key.end(index);
        value.end(index);
    }

    /** The key or the value of the current record. */
    private final class Part {
        private final SchemaSettings settings;
        private final boolean isValidated;

        /** False for null, which needs no schema: a tombstone, or a record without a key. */
        private boolean needsSchema;

        private int id;
        private @Nullable UUID guid;
        private int lastId;

        Part(SchemaSettings settings) {
            this.settings = settings;
            this.isValidated = settings.validates(topic.configs());
        }

        void see(byte[] page, int at, int length) {
            needsSchema = isValidated && length >= 0;
            if (needsSchema) {
                id = id(page, at, length);
                guid = null;
            }
        }

        void end(int index) {
            if (needsSchema && (id != lastId || id == SchemaFrame.NO_ID) && problem == null) {
                add(index);
            }
        }

        private void add(int index) {
            lastId = id;
            if (id == SchemaFrame.NO_ID && guid == null) {
                problem = SchemaValidation.reason(
                        settings, index, "has no schema id. Write it with a serializer for the schema registry");
            } else if (isNew()) {
                names.add(new Name(settings, id, guid, index));
                if (names.size() > MAX_SCHEMAS) {
                    problem = "The batch names more than " + MAX_SCHEMAS + " schemas. Send smaller batches";
                }
            }
        }

        private boolean isNew() {
            for (Name name : names) {
                if (name.id == id && name.part == settings && Objects.equals(name.guid, guid)) {
                    return false;
                }
            }
            return true;
        }
    }
}
