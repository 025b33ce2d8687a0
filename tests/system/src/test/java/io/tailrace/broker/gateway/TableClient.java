// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Keeps the rows of a live table, and returns the credit of each frame. */
final class TableClient implements AutoCloseable {
    final Map<String, String> rows = new HashMap<>();
    final List<String> removed = new ArrayList<>();
    int received;
    int resets;
    String token = "";

    private final String fields;
    private Socket socket;
    private String state = "";
    private JsonArray warnings = new JsonArray();

    /** @param fields those of the frame, with single quotes */
    TableClient(Socket greeted, String fields) {
        this.fields = fields;
        resume(greeted);
    }

    /** Opens the table on a new connection, and starts the counts again. */
    void resume(Socket greeted) {
        socket = greeted;
        state = "loading";
        received = 0;
        resets = 0;
        removed.clear();
        TokenIssuer.send(
                socket,
                "{'type':'table','id':1,'credit':{'records':4096,'bytes':500000},'token':'" + token + "'," + fields
                        + "}");
    }

    Socket socket() {
        return socket;
    }

    Map<String, String> awaitState(String wanted) throws InterruptedException {
        while (!state.equals(wanted)) {
            take();
        }
        return rows;
    }

    void awaitRows(Map<String, String> wanted) throws InterruptedException {
        while (!awaitState("live").equals(wanted)) {
            take();
        }
    }

    void awaitWarning(String code) throws InterruptedException {
        while (warnings.stream().noneMatch(it -> code.equals(((JsonObject) it).getString("code")))) {
            take();
        }
    }

    private void take() throws InterruptedException {
        JsonObject frame = socket.next("rows", "err");
        assertThat(frame.getString("text")).isNull();
        if (frame.containsKey("reset")) {
            rows.clear();
            resets++;
        }
        for (Object key : frame.getJsonArray("removed")) {
            rows.remove((String) key);
            removed.add((String) key);
        }
        JsonArray added = frame.getJsonArray("rows");
        added.stream()
                .map(JsonObject.class::cast)
                .forEach(row -> rows.put(row.getString("key"), row.getString("value")));
        received += added.size();
        state = frame.getString("state");
        warnings = frame.getJsonArray("warnings", warnings);
        token = frame.getString("token", token + frame.getString("tokenSuffix"));
        int count = added.size() + frame.getJsonArray("removed").size();
        TokenIssuer.send(
                socket, "{'type':'credit','id':1,'records':" + count + ",'bytes':" + frame.getLong("bytes") + "}");
    }

    @Override
    public void close() {
        socket.close();
    }
}
