// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.decoding.Decoded;
import io.tailrace.gateway.decoding.RecordDecoder;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.value.Fields;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewKeys;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Turns the records of one read into {@link Change}s. Run it on a worker, inside {@code RegistryLag.retrying}. */
final class SourceDecoder {

    private static final int MAX_ID_LENGTH = 1024;
    private static final Set<String> ROW_OPERATIONS = Set.of("c", "r", "u", "d");
    private static final String OLD_KEY = "__debezium.oldkey";
    private static final String NEW_KEY = "__debezium.newkey";

    private static final class UnreadableException extends RuntimeException {
        private final boolean halts;

        UnreadableException(String defect, boolean halts) {
            super(defect, null, false, false);
            this.halts = halts;
        }
    }

    private record Key(String id, String shape, Map<String, String> fields) {}

    /** @param operation Debezium's letter; empty for a value that is the row itself */
    private record Event(String operation, Map<String, String> fields, Fields value) {}

    /** Receives what a preview needs to know about each row. */
    interface Observer {
        void onRow(String format, Set<String> columns, boolean hasDefaultTenant);
    }

    private final ViewDefinition view;
    private final TopicSchemas schemas;
    private final RecordDecoder decoder;
    private final boolean isImported;
    private Observer observer = (format, columns, hasDefaultTenant) -> {};
    private String format = "";

    /** @param isImported whether a mirror or a restore writes the source, so that a missing schema may still arrive */
    SourceDecoder(ViewDefinition view, TopicSchemas schemas, boolean isImported) {
        this.view = view;
        this.schemas = schemas;
        this.decoder = new RecordDecoder(schemas);
        this.isImported = isImported;
    }

    void observe(Observer newObserver) {
        observer = newObserver;
    }

    /** Throws only while the registry is unavailable. */
    Change decode(int partition, int leaderEpoch, Record record) {
        Decoded decoded = decoder.decode(record);
        Stamp stamp = new Stamp(partition, record.timestamp(), 0, 0, 0);
        Key key = null;
        Change.Action action;
        try {
            key = record.hasKey() ? key(decoded == null ? null : decoded.key(), record.key()) : null;
            Event event = record.hasValue() ? event(decoded == null ? null : decoded.value(), record) : null;
            stamp = event == null || event.operation.isEmpty() ? stamp : stamp(stamp, event);
            action = action(key, event, record);
        } catch (UnreadableException e) {
            action = new Change.Unreadable(String.valueOf(e.getMessage()), e.halts || key == null);
        } catch (UncheckedIOException e) {
            action = new Change.Unreadable("its JSON exceeds a limit of the parser", key == null);
        }
        return new Change(
                record.offset(), leaderEpoch, stamp, key == null ? null : key.id, key == null ? "" : key.shape, action);
    }

    private Fields fields(Decoded.@Nullable Part part, ByteBuffer bytes, String name) {
        if (part == null) {
            return schemas.parseJson(bytes);
        }
        if (part.isPending()) {
            throw new IllegalStateException(part.error());
        }
        if (part.json() == null) {
            // The message of a decoder may quote the record.
            throw part.format() == null
                    ? new UnreadableException("its " + name + " cannot be decoded: " + part.error(), isImported)
                    : new UnreadableException("its " + name + " does not match schema " + part.id(), false);
        }
        return Fields.of(part.json(), part.types());
    }

    private static @Nullable String json(Fields fields) {
        ByteBuffer payload = fields.payload();
        return payload == null ? null : Utils.utf8(payload);
    }

    /** An id depends neither on the schema nor on the order of the fields, so it survives their changes. */
    private Key key(Decoded.@Nullable Part part, ByteBuffer bytes) {
        byte first = bytes.hasRemaining() ? bytes.get(bytes.position()) : 0;
        String json = part != null || first == '{' || first == '"' ? json(fields(part, bytes, "key")) : null;
        Map<String, String> fields = new TreeMap<>(Columns.split(json));
        Key key;
        if (json == null) {
            key = undecoded(bytes);
        } else if (json.equals(Columns.NULL)) {
            throw new UnreadableException("its key is null", true);
        } else if (fields.isEmpty()) {
            key = new Key(idOf(json), part == null ? "" : "a single value", fields);
        } else {
            StringJoiner id = new StringJoiner(",");
            fields.values().forEach(value -> id.add(idOf(value)));
            key = new Key(id.toString(), "the fields " + fields.keySet(), fields);
        }
        if (key.id.length() > MAX_ID_LENGTH || key.shape.length() > MAX_ID_LENGTH) {
            throw new UnreadableException("its key has more than " + MAX_ID_LENGTH + " characters", true);
        }
        return key;
    }

    private static String idOf(String json) {
        return json.equals(Columns.NULL) ? "%null" : ViewKeys.escape(Columns.text(json));
    }

    private static Key undecoded(ByteBuffer bytes) {
        byte[] stored = Utils.toArray(bytes);
        String text = new String(stored, UTF_8);
        if (text.startsWith("\0") || !Arrays.equals(stored, text.getBytes(UTF_8))) {
            return new Key("%x" + HexFormat.of().formatHex(stored), "undecoded bytes", Map.of());
        }
        if (text.startsWith("{\"")) {
            throw new UnreadableException("its key is malformed JSON", true);
        }
        return new Key(ViewKeys.escape(text), "", Map.of());
    }

    /** Returns null for the JSON null, which is a deletion. */
    private @Nullable Event event(Decoded.@Nullable Part part, Record record) {
        Fields value = fields(part, record.value(), "value");
        if (value.isNull()) {
            return null;
        }
        String json = json(value);
        if (json == null && part == null && RecordDecoder.mayNameSchema(record)) {
            throw new UnreadableException(
                    "its value is not JSON, and this cluster's registry has no schema for it", isImported);
        }
        if (!Columns.isObject(json)) {
            throw new UnreadableException(json == null ? "its value is not JSON" : "its value is not an object", false);
        }
        format = part != null && part.format() != null
                ? part.format().name()
                : value.hasEnvelope() ? "Connect's JSON" : "JSON";
        Map<String, String> fields = Columns.split(json);
        String operation =
                Columns.isObject(fields.get("source")) ? Columns.text(fields.getOrDefault("op", Columns.NULL)) : "";
        boolean hasRow = fields.containsKey("after") || fields.containsKey("before");
        boolean isEnvelope =
                operation.equals("t") ? hasRow || !record.hasKey() : hasRow && ROW_OPERATIONS.contains(operation);
        return new Event(isEnvelope ? operation : "", fields, value);
    }

    private static Stamp stamp(Stamp plain, Event event) {
        // A transaction that commits after a snapshot may have written before the snapshot's LSN.
        Map<String, String> source = event.operation.equals("r") ? Map.of() : Columns.split(event.fields.get("source"));
        return new Stamp(
                plain.partition(),
                plain.timestampMs(),
                Columns.whole(event.fields.get("ts_us")),
                Columns.whole(source.get("lsn")),
                Columns.whole(source.get("ts_ms")));
    }

    private Change.Action action(@Nullable Key key, @Nullable Event event, Record record) {
        if (event != null && event.operation.equals("t")) {
            return new Change.Truncate();
        }
        if (key == null) {
            throw new UnreadableException("it has no key, as for a table without a primary key", true);
        }
        if (event == null
                || event.operation.equals("d")
                || Columns.text(event.fields.getOrDefault("__deleted", "false")).equals("true")) {
            return new Change.Delete(header(record, NEW_KEY) != null);
        }
        boolean isPlain = event.operation.isEmpty();
        if (!isPlain && !Columns.isObject(event.fields.get("after"))) {
            throw new UnreadableException("the field 'after' of its envelope is not an object", false);
        }
        Map<String, String> row = isPlain ? event.fields : Columns.split(event.fields.get("after"));
        key.fields.forEach(row::putIfAbsent);
        List<String> tenant = view.by()
                .map(column -> isPlain ? List.of(column) : List.of("after", column))
                .orElse(List.of());
        observer.onRow(isPlain ? format : "Debezium in " + format, row.keySet(), event.value.hasDefaultForNull(tenant));
        if (!view.acceptsDefaultTenant() && event.value.mayStandForNull(tenant)) {
            return Change.Unreadable.DEFAULT_TENANT;
        }
        byte[] oldKey = header(record, OLD_KEY);
        // In a new row, the placeholder is what a user has typed.
        boolean hasPlaceholders = (isPlain || event.operation.equals("u") || oldKey != null)
                && view.columns().stream().anyMatch(column -> Placeholders.is(row.get(column)));
        return new Change.Put(
                view.by().map(column -> tenantPrefix(column, row.get(column))).orElse("") + key.id,
                Columns.join(view.columns(), column -> row.getOrDefault(column, Columns.NULL)),
                hasPlaceholders,
                hasPlaceholders && oldKey != null ? oldId(oldKey) : null);
    }

    private @Nullable String oldId(byte[] header) {
        try {
            return key(null, ByteBuffer.wrap(header)).id;
        } catch (UnreadableException otherConverter) {
            return null; // The row is then reported, because it lacks a value.
        }
    }

    private static String tenantPrefix(String column, @Nullable String json) {
        if (json == null) {
            throw new UnreadableException("it has no column '" + column + "'", false);
        }
        if (Columns.isObject(json) || json.startsWith("[") || json.length() > MAX_ID_LENGTH || Placeholders.is(json)) {
            throw new UnreadableException("its column '" + column + "' is neither a number nor a short text", false);
        }
        return ViewKeys.tenantPrefix(json.equals(Columns.NULL) ? "" : Columns.text(json));
    }

    private static byte @Nullable [] header(Record record, String name) {
        for (Header header : record.headers()) {
            if (header.key().equals(name)) {
                return header.value();
            }
        }
        return null;
    }
}
