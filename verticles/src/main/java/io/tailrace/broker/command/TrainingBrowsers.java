// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The browsers of {@link WarmUpCommand}. Each gets a token, subscribes to its key, and receives a record. */
final class TrainingBrowsers {

    private static final int BROWSERS = 20;
    private static final long TIMEOUT_S = 120;

    private final HttpClient http;
    private final String address;
    private final String topic;

    private TrainingBrowsers(HttpClient http, String address, String topic) {
        this.http = http;
        this.address = address;
        this.topic = topic;
    }

    /** Returns when each browser has its record. */
    static void run(String address, String topic) throws Exception {
        try (HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            TrainingBrowsers browsers = new TrainingBrowsers(http, address, topic);
            for (int i = 0; i < BROWSERS; i++) {
                browsers.visit("user-" + i);
            }
        }
    }

    /** Receives one record from the log, and one that is published after the subscription. */
    private void visit(String user) throws Exception {
        JsonObject grant = JsonObject.of("topic", topic, "access", "read", "keys", JsonArray.of(user));
        String token = post("/v1/tokens", JsonObject.of("name", user, "grants", JsonArray.of(grant)))
                .getString("token");
        Frames frames = new Frames();
        WebSocket socket = http.newWebSocketBuilder()
                .subprotocols("tailrace.v1.json")
                .buildAsync(URI.create("ws://" + address + "/v1/socket"), frames)
                .get(TIMEOUT_S, TimeUnit.SECONDS);
        try {
            publish(user);
            send(socket, JsonObject.of("type", "hello", "session", "session-of-the-" + user, "token", token));
            send(
                    socket,
                    JsonObject.of("type", "sub", "id", 1, "topic", topic, "from", "earliest")
                            .put("filter", JsonObject.of("key", user))
                            .put("credit", JsonObject.of("records", 100, "bytes", 65_536)));
            frames.await("data");
            publish(user);
            frames.await("data");
            send(socket, JsonObject.of("type", "ping"));
            frames.await("pong");
        } finally {
            socket.abort();
        }
    }

    private void publish(String key) throws IOException, InterruptedException {
        post("/v1/topics/" + topic + "/records", JsonObject.of("key", key, "value", JsonObject.of("text", "hello")));
    }

    private JsonObject post(String path, JsonObject body) throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(URI.create("http://" + address + path))
                        .header("content-type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(body.encode()))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() / 100 != 2) {
            throw new IOException("POST " + path + " has failed: " + response.body());
        }
        return new JsonObject(response.body());
    }

    private static void send(WebSocket socket, JsonObject frame) throws Exception {
        socket.sendText(frame.encode(), true).get(TIMEOUT_S, TimeUnit.SECONDS);
    }

    /** The frames that one socket has received. */
    private static final class Frames implements WebSocket.Listener {

        private final BlockingQueue<JsonObject> received = new LinkedBlockingQueue<>();
        private final StringBuilder text = new StringBuilder();

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean isLast) {
            text.append(part);
            if (isLast) {
                received.add(new JsonObject(text.toString()));
                text.setLength(0);
            }
            socket.request(1);
            return null;
        }

        /** Skips frames until one has this type. */
        void await(String type) throws IOException, InterruptedException {
            JsonObject frame;
            do {
                frame = received.poll(TIMEOUT_S, TimeUnit.SECONDS);
                if (frame == null || "err".equals(frame.getString("type"))) {
                    throw new IOException("expected a frame of the type " + type + ", but got " + frame);
                }
            } while (!type.equals(frame.getString("type")));
        }
    }
}
