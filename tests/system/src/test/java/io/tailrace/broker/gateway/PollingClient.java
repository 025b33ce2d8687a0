// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/** A long-polling connection that sends each request to the next of its nodes. */
public final class PollingClient {
    private final List<Integer> ports;
    private final String secret;
    private final Queue<JsonObject> frames = new ArrayDeque<>();
    private int requests;
    private int polls;
    private int sends;

    public PollingClient(List<Integer> ports) throws Exception {
        this.ports = ports;
        this.secret = json(post("op=open", "")).getString("connection");
    }

    private HttpResponse<String> post(String query, String body) throws Exception {
        return Http.post("http://localhost:" + ports.get(requests++ % ports.size()) + "/v1/socket?" + query, body);
    }

    private static JsonObject json(HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return new JsonObject(response.body());
    }

    int status(String query) throws Exception {
        return post(query, secret).statusCode();
    }

    /** Sends frames that are written with single quotes. */
    public void send(String... texts) throws Exception {
        assertThat(json(post(
                        "op=send&n=" + sends++,
                        secret + "\n" + String.join("\n", texts).replace('\'', '"'))))
                .isEmpty();
    }

    /** Returns the next frame of this type. The close status comes as a frame of the type "close". */
    public JsonObject next(String type) throws Exception {
        while (true) {
            JsonObject frame = frames.poll();
            if (frame == null) {
                JsonObject response = json(post("op=poll&n=" + polls++, secret));
                response.getJsonArray("frames").forEach(it -> frames.add((JsonObject) it));
                if (response.containsKey("close")) {
                    frames.add(response.put("type", "close"));
                }
            } else if (type.equals(frame.getString("type"))) {
                return frame;
            }
        }
    }
}
