// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaType;
import java.util.function.Function;
import java.util.stream.Stream;

/** Builds the response bodies for schemas and lists. */
final class SchemaBodies {

    /**
     * The maximum length of a list response; a third of the registry's capacity applies if that is more. Clients must
     * page through a longer list.
     */
    static final int LIST_CHARS = 4 << 20;

    private SchemaBodies() {}

    /**
     * Builds the response to a registration. A client that sent a Protobuf descriptor gets a descriptor back, because
     * it caches the response and decodes records with it.
     */
    static ObjectNode registered(RegistryCall call, SubjectVersion version, boolean asDescriptor) {
        ObjectNode json = RegistryJson.object().put("id", version.schema().id());
        if (call.request().acceptsNewFields()) {
            add(call, version.schema(), json.put("version", version.version()));
            if (asDescriptor) {
                json.put("schema", serialized(call, version.schema()));
            }
        }
        return json;
    }

    static ObjectNode schema(RegistryCall call, StoredSchema schema) {
        return add(call, schema, RegistryJson.object());
    }

    static ObjectNode version(RegistryCall call, SubjectVersion version) {
        ObjectNode json = RegistryJson.object()
                .put("subject", version.subject())
                .put("version", version.version())
                .put("id", version.schema().id());
        add(call, version.schema(), json);
        return call.request().acceptsNewFields()
                ? json.put("ts", version.timeMs()).put("deleted", version.deleted())
                : json;
    }

    private static ObjectNode add(RegistryCall call, StoredSchema schema, ObjectNode json) {
        if (call.request().acceptsNewFields()) {
            json.put("guid", schema.guid().toString());
        }
        return schema.content().addTo(json).put("schema", text(call, schema));
    }

    /** Returns the schema's text in the form that the request's {@code format} parameter selects. */
    static String text(RegistryCall call, StoredSchema schema) {
        String format = call.parameter("format");
        if (format.equals("serialized") && schema.type() == SchemaType.PROTOBUF) {
            return serialized(call, schema);
        }
        if (format.equals("resolved") && schema.type() == SchemaType.AVRO) {
            return call.parsed().load(call.state(), schema).inlinedText();
        }
        return schema.text();
    }

    private static String serialized(RegistryCall call, StoredSchema schema) {
        ParsedSchema parsed = call.parsed().load(call.state(), schema);
        return schema.countsMapEntries() && call.request().isFromJavaScript()
                ? parsed.paddedSerializedText()
                : parsed.serializedText();
    }

    /** Returns the page of a list that {@code offset} and {@code limit} select. A limit below 1 means none. */
    static <T> RegistryDecision list(RegistryCall call, Stream<T> items, Function<T, JsonNode> form) {
        long maxChars = Math.max(LIST_CHARS, Math.min(call.capacityBytes() / 3, 256 << 20));
        int limit = count(call, "limit", -1);
        StringBuilder body = new StringBuilder("[");
        items.skip(Math.max(0, count(call, "offset", 0)))
                .limit(limit <= 0 ? Long.MAX_VALUE : limit)
                .forEachOrdered(item -> {
                    body.append(body.length() > 1 ? "," : "").append(RegistryJson.text(form.apply(item)));
                    if (body.length() > maxChars) {
                        throw RegistryError.TOO_LARGE.because("The list has more than " + maxChars
                                + " characters; request parts of it with offset and limit");
                    }
                });
        return RegistryDecision.respond(body.append(']').toString());
    }

    private static int count(RegistryCall call, String name, int fallback) {
        String text = call.parameter(name);
        return text.isEmpty()
                ? fallback
                : RegistryCall.number(text)
                        .orElseThrow(() ->
                                RegistryError.BAD_REQUEST.because("The parameter '" + name + "' must be an integer"));
    }
}
