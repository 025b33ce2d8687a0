// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli;

import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.text.Json;
import io.tailrace.cli.wire.CommandException;
import io.tailrace.schemas.InvalidDataException;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaFrame;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Encodes keys and values, which the user gives as JSON, with the latest schema of their subject in the registry. */
final class RecordEncoder {

    private record Version(String subject, int number, int id, ParsedSchema schema, List<Integer> messageIndex) {}

    private final @Nullable Version keys;
    private final @Nullable Version values;
    private long count;

    RecordEncoder(Invocation call) {
        Registry registry = Registry.of(Server.of(call));
        String topic = call.word(0);
        keys = call.has("--encode-key") ? latest(registry, topic + "-key", Optional.empty()) : null;
        values = encodesValues(call)
                ? latest(registry, call.value("--subject").orElse(topic + "-value"), call.value("--message"))
                : null;
    }

    static boolean isRequested(Invocation call) {
        return encodesValues(call) || call.has("--encode-key");
    }

    private static boolean encodesValues(Invocation call) {
        return call.has("--encode") || call.has("--subject") || call.has("--message");
    }

    private static Version latest(Registry registry, String subject, Optional<String> message) {
        JsonObject latest = registry.find(Registry.versions(subject) + "/latest")
                .orElseThrow(() -> new CommandException("the subject " + subject
                        + " has no schema; tailrace schemas register " + subject + " FILE adds one"));
        ParsedSchema schema = registry.parse(latest);
        return new Version(
                subject,
                latest.getInteger("version"),
                latest.getInteger("id"),
                schema,
                message.map(schema::messageIndex).orElse(List.of()));
    }

    /** @throws IllegalArgumentException if the key or the value does not match its schema */
    SimpleRecord encode(SimpleRecord record) {
        count++;
        // Remove the schema headers of a record that was copied from elsewhere, because readers would prefer them to
        // the new schema id.
        Header[] headers = Arrays.stream(record.headers())
                .filter(header -> keys == null || !header.key().equals(SchemaFrame.KEY_HEADER))
                .filter(header -> values == null || !header.key().equals(SchemaFrame.VALUE_HEADER))
                .toArray(Header[]::new);
        return new SimpleRecord(
                record.timestamp(),
                encode("key", keys, record.key()),
                encode("value", values, record.value()),
                headers);
    }

    private @Nullable ByteBuffer encode(String part, @Nullable Version version, @Nullable ByteBuffer bytes) {
        if (version == null || bytes == null) {
            return bytes;
        }
        try {
            String json =
                    Json.utf8(Utils.toArray(bytes)).orElseThrow(() -> new InvalidDataException("it is not UTF-8"));
            return ByteBuffer.wrap(SchemaFrame.write(
                    version.schema().type(), version.id(), version.messageIndex(), payload(version, json)));
        } catch (InvalidDataException mismatch) {
            throw new IllegalArgumentException(
                    "the " + part + " of record " + count + " does not match version " + version.number() + " of "
                            + version.subject() + ": " + mismatch.getMessage(),
                    mismatch);
        }
    }

    /**
     * Encodes JSON with the schema. If that fails and the text does not look like JSON, as is usual for keys, it is
     * encoded as a string instead.
     */
    private static byte[] payload(Version version, String json) {
        try {
            return version.schema().fromJson(json, version.messageIndex());
        } catch (InvalidDataException mismatch) {
            String text = json.strip();
            if (!text.isEmpty() && "{[\"".indexOf(text.charAt(0)) >= 0) {
                throw mismatch;
            }
            return version.schema().fromJson(Json.text(json), version.messageIndex());
        }
    }
}
