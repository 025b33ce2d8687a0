// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** What a page has of one table, from the {@code rows} frames of any transport. */
public final class ShownTable {

    private final Callable<JsonObject> frames;
    private final Map<String, String> ranks = new HashMap<>();
    private long total = -1;

    public ShownTable(Callable<JsonObject> frames) {
        this.frames = frames;
    }

    /** Returns a frame that opens a table with ample credit. The fields are written with single quotes, each after a comma. */
    public static String open(String topic, String fields) {
        return ("{'type':'table','id':1,'topic':'" + topic + "','credit':{'records':1000000,'bytes':1000000000}"
                        + fields + "}")
                .replace('\'', '"');
    }

    public static ShownTable of(Socket socket, String topic, String fields) {
        socket.send(open(topic, fields));
        return new ShownTable(() -> socket.next("rows", "err"));
    }

    /** Reads server-sent events. */
    public static ShownTable of(Stream<String> lines) {
        Iterator<String> data = lines.filter(line -> line.startsWith("data: ")).iterator();
        return new ShownTable(() -> new JsonObject(data.next().substring("data: ".length())));
    }

    /**
     * Applies frames until the table has this state and these keys in this order, and returns those frames.
     *
     * @param expectedTotal -1 for a table without one
     */
    public List<JsonObject> await(String state, long expectedTotal, List<String> keys) throws Exception {
        List<JsonObject> received = new ArrayList<>();
        try {
            do {
                received.add(frames.call());
                apply(received.getLast());
            } while (!received.getLast().getString("state").equals(state)
                    || total != expectedTotal
                    || !keys().equals(keys));
        } catch (AssertionError failure) {
            throw new AssertionError(
                    "expected " + state + " " + keys + " of " + expectedTotal + ", but has " + keys() + " of " + total,
                    failure);
        }
        return received;
    }

    private void apply(JsonObject frame) {
        assertThat(frame.containsKey("rows")).as("%s", frame).isTrue();
        if (frame.containsKey("reset")) {
            ranks.clear();
        }
        frame.getJsonArray("removed").forEach(ranks::remove);
        JsonArray rows = frame.getJsonArray("rows");
        for (int i = 0; i < rows.size(); i++) {
            String key = rows.getJsonObject(i).getString("key");
            ranks.put(
                    key,
                    frame.containsKey("ranks") ? frame.getJsonArray("ranks").getString(i) : key);
        }
        total = frame.getLong("total", total);
    }

    private List<String> keys() {
        return ranks.keySet().stream().sorted(Comparator.comparing(ranks::get)).toList();
    }
}
