// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tailrace.schemas.ParsedSchema;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The registry over a list in place of its topic. */
final class MemoryRegistry {

    /** As with a heap of 160 MB. */
    private static final long MAX_PARSE_BYTES = 52_000_000;

    private final RegistryApi api;
    private List<RegistryRecord> log = new ArrayList<>();
    private RegistryState state = new RegistryState();
    private String client = "";

    MemoryRegistry() {
        this(1 << 24);
    }

    MemoryRegistry(long capacityBytes) {
        this.api = new RegistryApi(new ParsedSchemas(1 << 20, MAX_PARSE_BYTES), capacityBytes, () -> "cluster-1");
    }

    /** An Avro record {@code Order} with these fields; each is a name and a type, and may have a default. */
    static String order(String... fields) {
        return Arrays.stream(fields)
                .map(field -> field.split(" ", -1))
                .map(it -> "{'name':'" + it[0] + "','type':'" + it[1] + "'"
                        + (it.length > 2 ? ",'default':" + it[2] : "") + "}")
                .collect(Collectors.joining(",", "{'type':'record','name':'Order','fields':[", "]}"))
                .replace('\'', '"');
    }

    /** A body with a schema and further fields, which may use single quotes. */
    static String body(String schema, String... fields) {
        return RegistryJson.text(json("{" + String.join(",", fields) + "}").put("schema", schema));
    }

    static ObjectNode json(String singleQuoted) {
        return RegistryJson.parse(singleQuoted.replace('\'', '"'));
    }

    static String quoted(String text) {
        return RegistryJson.text(TextNode.valueOf(text));
    }

    /** Returns the body of a success, or the error code. */
    String send(String line) {
        return send(line, "");
    }

    String send(String line, String body) {
        RegistryResponse response = respond(line, body, RegistryRights.ALL, false);
        return response.isOk() ? response.body() : code(response);
    }

    static String code(RegistryResponse response) {
        return RegistryJson.parse(response.body()).path("error_code").asText();
    }

    /** Sends a body that is written with single quotes. */
    String put(String path, String singleQuoted) {
        return send("PUT " + path, singleQuoted.replace('\'', '"'));
    }

    /** Returns the id, or the error code. */
    int register(String subject, String schema, String... fields) {
        String response = send("POST /subjects/" + subject + "/versions", body(schema, fields));
        return Integer.parseInt(response.replaceAll("^\\{\"id\":(\\d+)}$", "$1"));
    }

    RegistryResponse respond(String line, String body, RegistryRights rights, boolean acceptsNewFields) {
        String[] parts = line.split("[ ?&]", -1);
        Map<String, String> query = RegistryRequest.query(
                Arrays.stream(parts, 2, parts.length)
                        .map(pair -> pair.split("=", 2))
                        .map(pair -> Map.entry(pair[0], pair[1]))
                        .toList(),
                client);
        try {
            RegistryRequest request =
                    new RegistryRequest(parts[0], RegistryRequest.segments(parts[1]), query, body, acceptsNewFields);
            RegistryDecision decision = api.decide(state, request, rights);
            decision.records().forEach(this::append);
            return decision.response();
        } catch (RegistryException rejected) {
            return rejected.response();
        }
    }

    /** Sets the language and version that further requests name. */
    void setClient(String client) {
        this.client = client;
    }

    /** Stores a version as a copy of another registry's topic would. */
    void copy(String subject, int version, int id, String schema, String... fields) {
        append(new RecordKey(RecordKey.Type.SCHEMA, subject, version)
                .with(RegistryJson.parse(body(schema, fields)).put("id", id)));
    }

    /** Returns a schema as nodes parse it to decode records. */
    ParsedSchema parsed(int id) {
        return new ParsedSchemas(0).get(state, state.byId("", id).orElseThrow());
    }

    void append(RegistryRecord record) {
        log.add(record);
        RecordReplay.apply(state, record, 1_000);
    }

    List<RegistryRecord> log() {
        return log;
    }

    RegistryState state() {
        return state;
    }

    /** Keeps the last record of each key, drops tombstones, and loads the remaining records. */
    void compactAndRestart() {
        Map<String, RegistryRecord> last = new LinkedHashMap<>();
        for (RegistryRecord record : log) {
            last.remove(record.key());
            last.put(record.key(), record);
        }
        log = new ArrayList<>();
        state = new RegistryState();
        last.values().stream().filter(record -> record.value() != null).forEach(this::append);
    }
}
