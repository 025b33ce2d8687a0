// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/** The jobs that call the HTTP port, as a backend or the console does. Each sends one request at a time. */
final class HttpJobs {

    static final int BATCH = 500;
    static final int GETS = 2_000;

    private static final int SEARCHES = 3;

    static final JsonObject RARE_FILTER = JsonObject.of("json", JsonObject.of("city", Input.RARE_CITY));

    static final Job PUBLISH = Job.of("HTTP", trial -> {
        String topic = trial.newTopic(Map.of());
        List<String> bodies = Input.batches(trial.input().rows().toList(), BATCH).stream()
                .map(batch -> batch.stream()
                        .map(row -> "{\"key\":\"" + row.id() + "\",\"value\":" + row.json() + "}")
                        .collect(Collectors.joining(",", "[", "]")))
                .toList();
        trial.timed(() -> {
            for (String body : bodies) {
                trial.http().post(path(topic, "records"), body);
            }
        });
        trial.expectInputIn(topic);
    });

    static final Job REPLAY = Job.of("server-sent events", trial -> {
        String path = path(trial.source(), "records?from=earliest");
        trial.timed(trial.input().checksum(), () -> readRows(trial, trial.http().open("GET", path, "", new byte[0])));
    });

    static final Job GET = Job.of("HTTP", trial -> {
        String path = path(trial.source(), "value?key=");
        List<Input.Row> rows = trial.input().sample(trial.repeats(GETS));
        trial.http().get(path + 0);
        trial.timed(Input.checksum(rows), () -> {
            long sum = 0;
            for (Input.Row row : rows) {
                sum += Input.checksum(trial.http().get(path + row.id()));
            }
            return sum;
        });
    });

    static final Job SEARCH_TEXT = search("a search for a text", JsonObject.of("text", "zurich"), SEARCHES);

    static final Job SEARCH_FIELD = search("a search by a field", JsonObject.of("filter", RARE_FILTER), 1);

    /** The console lets the node convert a file, and then publishes its records as a page does. */
    static final Job CONVERT_CSV = Job.of("the console", trial -> {
        String path = path(trial.newTopic(Map.of()), "convert?name=rows.csv&key=id");
        byte[] csv = Files.readAllBytes(trial.input().csv());
        trial.timed(
                trial.input().checksum(),
                () -> readRows(trial, trial.http().open("POST", path, "application/octet-stream", csv)));
    });

    static final Job APPEND_TO_STREAM = Job.of("HTTP", trial -> {
        String path = path(trial.newTopic(Map.of("durable.streams.enable", "true")), "streams/one");
        trial.http().send("PUT", path, "[]");
        trial.timed(trial.input().checksum(), () -> {
            for (Input.Row row : trial.input().rows().toList()) {
                trial.http().post(path, row.json());
            }
            return Input.checksum(trial.http().get(path + "?offset=-1"));
        });
    });

    /** Each row becomes a subject with one schema, which is then read by its id. */
    static final Job REGISTER_SCHEMAS = Job.of("HTTP", trial -> {
        String prefix = UUID.randomUUID().toString();
        trial.timed(trial.input().checksum(), () -> {
            long sum = 0;
            for (Input.Row row : trial.input().rows().toList()) {
                int id = register(trial, prefix + row.id(), prefix + " " + Input.MARK + row.ref());
                sum += Input.checksum(trial.http().get("/schemas/ids/" + id));
            }
            return sum;
        });
    });

    private HttpJobs() {}

    static String path(String topic, String route) {
        return "/v1/topics/" + topic + "/" + route;
    }

    /** Registers an Avro schema of the input's rows, and returns its id. */
    static int register(Trial trial, String subject, String doc) throws IOException {
        JsonArray fields = new JsonArray();
        Input.COLUMNS.forEach(
                name -> fields.add(JsonObject.of("name", name, "type", name.matches("id|amount") ? "long" : "string")));
        JsonObject schema = JsonObject.of("type", "record", "name", "Row", "doc", doc, "fields", fields);
        String path = "/subjects/" + subject + "/versions";
        return new JsonObject(trial.http().post(path, JsonObject.of("schema", schema.encode()))).getInteger("id");
    }

    static int searches(Trial trial) {
        return trial.repeats(SEARCHES);
    }

    static long rareChecksum(Trial trial) {
        return trial.input().checksum(row -> row.city().equals(Input.RARE_CITY));
    }

    private static Job search(String title, JsonObject test, int count) {
        return Job.of(title, trial -> {
            String path = path(trial.source(), "search");
            int repeats = trial.repeats(count);
            trial.timed(repeats * rareChecksum(trial), () -> {
                long sum = 0;
                for (int i = 0; i < repeats; i++) {
                    JsonObject request = test.copy().put("limit", 1_000);
                    do {
                        String found = trial.http().post(path, request);
                        sum += Input.checksum(found);
                        request.put("rest", new JsonObject(found).getValue("rest"));
                    } while (request.getValue("rest") != null);
                }
                return sum;
            });
        });
    }

    /** Reads until as many lines have had a row as the input has, and returns their checksum. */
    private static long readRows(Trial trial, InputStream body) throws IOException {
        try (BufferedReader reader = new BufferedReader(new InputStreamReader(body, ISO_8859_1))) {
            return reader.lines()
                    .mapToLong(Input::checksum)
                    .filter(sum -> sum > 0)
                    .limit(trial.input().size())
                    .sum();
        }
    }
}
