// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Registers and deletes schemas at any node. No id is assigned twice, and all nodes serve the acknowledged schemas. */
final class SchemaActivity extends Activity {

    private static final int MAX_SUBJECTS = 10;
    private static final String LOGIN = SecuredCluster.basic(SecuredCluster.APP);

    /** The id of each subject that must exist, by its number. */
    private final NavigableMap<Integer, Integer> ids = new TreeMap<>();

    private final BitSet usedIds = new BitSet();
    private int registered;
    private int deleted;

    SchemaActivity(SecuredCluster cluster, EverythingOptions options) {
        super(cluster, options);
    }

    private static String subject(int number) {
        return "/subjects/schema-" + number + "-value";
    }

    private static JsonObject schema(int number) {
        return JsonObject.of(
                "type",
                "record",
                "name",
                "Order",
                "fields",
                JsonArray.of(JsonObject.of("name", "field" + number, "type", "long")));
    }

    @Override
    void begin() {
        startWriter(repeating("schemas", 3_000, random -> {
            register(cluster.anyNode(random));
            if (registered - deleted > MAX_SUBJECTS) {
                deleteOldest(cluster.anyNode(random));
            }
        }));
    }

    /** After a failure, the next call repeats the same registration. */
    private void register(int node) throws IOException, InterruptedException {
        JsonObject request = JsonObject.of("schema", schema(registered).encode());
        String response =
                SecuredCluster.ok(cluster.send(node, LOGIN, "POST", subject(registered) + "/versions", request));
        int id = new JsonObject(response).getInteger("id");
        expect("the schema id " + id + " is new; that", !usedIds.get(id), true);
        usedIds.set(id);
        ids.put(registered++, id);
    }

    private void deleteOldest(int node) throws IOException, InterruptedException {
        ids.remove(deleted);
        for (String query : List.of("", "?permanent=true")) {
            HttpResponse<String> response = cluster.send(node, LOGIN, "DELETE", subject(deleted) + query, "");
            if (response.statusCode() != 404) {
                SecuredCluster.ok(response);
            }
        }
        deleted++;
    }

    @Override
    void check() throws InterruptedException {
        referee.await("a schema is registered", () -> {
            register(cluster.members().getLast());
            return "";
        });
        Map<String, Object> expected = new TreeMap<>();
        ids.forEach((number, id) -> expected.put(subject(number), List.of(id, schema(number))));
        for (int node : cluster.members()) {
            expect(
                    "the registry of node " + node,
                    referee.retry("node " + node + " serves all schemas", () -> served(cluster, node)),
                    expected);
            if (deleted > 0) {
                expect(
                        "the status of a deleted subject at node " + node,
                        referee.retry(
                                        "the registry responds",
                                        () -> cluster.send(node, LOGIN, "GET", subject(deleted - 1) + "/versions", ""))
                                .statusCode(),
                        404);
            }
        }
        referee.say("registry: " + registered + " schemas, " + deleted + " deleted");
    }

    private Map<String, Object> served(SecuredCluster of, int node) throws IOException, InterruptedException {
        Map<String, Object> served = new TreeMap<>();
        for (int number : ids.keySet()) {
            JsonObject latest = new JsonObject(
                    SecuredCluster.ok(of.send(node, LOGIN, "GET", subject(number) + "/versions/latest", "")));
            served.put(subject(number), List.of(latest.getInteger("id"), new JsonObject(latest.getString("schema"))));
        }
        return served;
    }

    @Override
    Map<String, Object> facts(SecuredCluster of) throws Exception {
        return served(of, of.members().getLast());
    }
}
