// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.decoding;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.config.NumberFormat;
import io.tailrace.gateway.value.Fields;
import io.tailrace.schemas.InvalidDataException;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaFrame;
import io.tailrace.schemas.registry.RegistryException;
import io.tailrace.schemas.registry.SchemaLookup;
import io.tailrace.schemas.registry.StoredSchema;
import io.tailrace.schemas.registry.SubjectVersion;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds the bytes under which a topic may store a key that a client names by its decoded JSON. */
public record KeyForms(TopicSchemas schemas, ByteBuffer json) {

    /** Returns false if the key can only be stored as it is written. */
    public boolean mayDiffer() {
        return needsSamples()
                || schemas.numberFormat(true) != NumberFormat.NONE
                || !versions().isEmpty();
    }

    /** An object may be stored in an envelope, or with other spaces. Only other keys of the topic reveal that. */
    public boolean needsSamples() {
        return json.hasRemaining() && json.get(json.position()) == '{';
    }

    private List<SubjectVersion> versions() {
        SchemaLookup registry = schemas.lag().registry();
        return registry.isUsed() ? registry.versions(schemas.subject(true)) : List.of();
    }

    /**
     * Returns the key in the topic's number format, in each schema of its keys, and in the form of each sample. Call it
     * on a worker. It throws as {@link Fields#withValuesOf} does.
     */
    public Set<ByteBuffer> all(List<String> sampleKeys) {
        Set<ByteBuffer> forms = new HashSet<>();
        String text = UTF_8.decode(json.duplicate()).toString();
        Optional.ofNullable(schemas.numberFormat(true).write(text)).ifPresent(forms::add);
        versions().forEach(version -> forms.addAll(encode(version.schema(), text)));
        Fields wanted = Fields.of(json);
        for (String sample : sampleKeys) {
            Optional.ofNullable(Fields.of(UTF_8.encode(sample)).withValuesOf(wanted))
                    .ifPresent(forms::add);
        }
        forms.remove(json);
        return forms;
    }

    private List<ByteBuffer> encode(StoredSchema stored, String text) {
        try {
            ParsedSchema schema = schemas.lag().registry().parseNow(stored);
            byte[] payload = RecordEncoder.payload(schema, text, List.of());
            return List.of(ByteBuffer.wrap(SchemaFrame.write(schema.type(), stored.id(), List.of(), payload)));
        } catch (InvalidDataException | RegistryException misfit) {
            return List.of(); // No key of this version has that JSON.
        }
    }
}
