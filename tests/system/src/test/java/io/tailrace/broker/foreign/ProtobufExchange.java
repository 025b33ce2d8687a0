// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.foreign;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.registry.AvroOrders;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;

/** Writes each message of seeded {@code .proto} files with Python's and Node's serializers and the gateway, and reads it with all three. */
final class ProtobufExchange {

    /** Runs a program of {@link SchemaClientsIT}, and returns the lines that it prints. */
    interface Programs {
        List<String> run(String name, String... args) throws Exception;
    }

    /** The gateway lists at most this many records in a response. */
    private static final int MAX_LISTED = 1_000;

    private final BrokerFixture node;
    private final Path dir;
    private final Programs programs;
    private final String descriptors;
    private final List<RandomProtoFile> files = new ArrayList<>();

    /** The records of each call of {@link #write}, in the form that the programs take. */
    private final List<List<JsonObject>> batches = new ArrayList<>();

    private int topicCount;

    ProtobufExchange(BrokerFixture node, Path dir, Programs programs) {
        this.node = node;
        this.dir = dir;
        this.programs = programs;
        this.descriptors = dir.resolve("descriptors").toString();
    }

    /** Compiles so many files with protoc. */
    void compile(int count) throws Exception {
        List<String> args = new ArrayList<>(List.of("-I" + dir, "--descriptor_set_out=" + descriptors));
        for (int seed = 0; seed < count; seed++) {
            files.add(new RandomProtoFile(seed));
            args.add(Files.writeString(
                            dir.resolve(seed + ".proto"), files.getLast().text())
                    .toString());
        }
        programs.run("protoc", args.toArray(String[]::new));
    }

    /** Registers the text of each file under the subject {@code PREFIX-SEED-value}. */
    void registerText(String prefix) throws Exception {
        for (int seed = 0; seed < files.size(); seed++) {
            AvroOrders.register(
                    node.httpPort(),
                    prefix + "-" + seed + "-value",
                    "PROTOBUF",
                    files.get(seed).text());
        }
    }

    /** Writes every message for the subject of its file. The settings are pairs of name and value for the writer's serializer. */
    void write(String writer, String prefix, Object... settings) throws Exception {
        JsonObject named = new JsonObject();
        for (int i = 0; i < settings.length; i += 2) {
            named.put((String) settings[i], settings[i + 1]);
        }
        List<JsonObject> records = new ArrayList<>();
        for (int seed = 0; seed < files.size(); seed++) {
            String topic = prefix + "-" + seed;
            files.get(seed)
                    .values()
                    .forEach((message, value) -> records.add(JsonObject.of(
                            "writer", writer, "settings", named, "topic", topic, "message", message, "value", value)));
        }
        List<String> written = writer.equals("gateway") ? encode(records) : run(writer, "write", records);
        assertThat(written).hasSameSizeAs(records);
        for (int i = 0; i < records.size(); i++) {
            records.get(i).put("hex", written.get(i));
        }
        batches.add(records);
    }

    /** Asserts that the reader gets the written type and value from every record. */
    void assertReadBy(String reader) throws Exception {
        List<JsonObject> records = batches.stream().flatMap(List::stream).toList();
        List<JsonObject> read = new ArrayList<>();
        if (reader.equals("gateway")) {
            for (List<JsonObject> batch : batches) {
                read.addAll(decode(batch));
            }
        } else {
            run(reader, "read", records).forEach(line -> read.add(new JsonObject(line)));
        }
        assertThat(read).isNotEmpty().hasSameSizeAs(records);
        for (int i = 0; i < records.size(); i++) {
            JsonObject record = records.get(i);
            JsonObject expected = JsonObject.of("value", record.getValue("value"));
            // The gateway's JSON names the message only by its fields.
            if (!reader.equals("gateway")) {
                expected.put("message", record.getValue("message"));
            }
            assertThat(read.get(i)).as("%s reads %s", reader, record).isEqualTo(expected);
        }
    }

    private List<String> run(String client, String command, List<JsonObject> records) throws Exception {
        Path file = Files.writeString(dir.resolve("records.json"), new JsonArray(records).encode());
        return programs.run(
                client + "-protobuf", command, "http://127.0.0.1:" + node.httpPort(), descriptors, file.toString());
    }

    private List<String> encode(List<JsonObject> records) throws Exception {
        List<JsonObject> posted = new ArrayList<>();
        for (JsonObject record : records) {
            JsonObject how =
                    JsonObject.of("value", record.getString("topic") + "-value", "message", record.getValue("message"));
            posted.add(JsonObject.of("value", record.getValue("value"), "encode", how));
        }
        return publishAndList(posted).stream()
                .map(stored -> HexFormat.of().formatHex(storedValue(stored)))
                .toList();
    }

    private List<JsonObject> decode(List<JsonObject> records) throws Exception {
        List<JsonObject> posted = records.stream()
                .map(record -> Base64.getEncoder().encodeToString(HexFormat.of().parseHex(record.getString("hex"))))
                .map(base64 -> JsonObject.of("value", JsonObject.of("base64", base64)))
                .toList();
        return publishAndList(posted).stream()
                .map(stored -> stored.getJsonObject("decoded").getJsonObject("value"))
                .map(it -> it.containsKey("json") ? JsonObject.of("value", new JsonObject(it.getString("json"))) : it)
                .toList();
    }

    private List<JsonObject> publishAndList(List<JsonObject> records) throws Exception {
        List<JsonObject> listed = new ArrayList<>();
        for (int from = 0; from < records.size(); from += MAX_LISTED) {
            listed.addAll(throughNewTopic(records.subList(from, Math.min(records.size(), from + MAX_LISTED))));
        }
        return listed;
    }

    private List<JsonObject> throughNewTopic(List<JsonObject> records) throws Exception {
        String topic = "protobuf-" + topicCount++;
        node.topic(topic, 1);
        String url = "http://127.0.0.1:" + node.httpPort() + "/v1/topics/" + topic + "/records";
        HttpResponse<String> published = AvroOrders.send("POST", url, new JsonArray(records).encode());
        assertThat(published.statusCode()).as(published.body()).isEqualTo(200);
        HttpResponse<String> listed = AvroOrders.send("GET", url + "?last=" + records.size(), "");
        assertThat(listed.statusCode()).as(listed.body()).isEqualTo(200);
        return new JsonObject(listed.body())
                .getJsonArray("records").stream().map(JsonObject.class::cast).toList();
    }

    /** Returns the value of a record that the gateway has listed, as text or in base64. */
    static byte[] storedValue(JsonObject record) {
        return record.getValue("value") instanceof JsonObject binary
                ? Base64.getDecoder().decode(binary.getString("base64"))
                : record.getString("value").getBytes(UTF_8);
    }
}
