// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads a topic, or the durable stream of the same name, until the node ends the session. It can then resume. */
final class OpenSession implements AutoCloseable {

    enum Transport {
        WEB_SOCKET,
        LONG_POLLING,
        ROOM,
        EVENT_STREAM,
        DURABLE_EVENTS,
        DURABLE_POLL
    }

    /** A client, with its certificate if any, and the header by which it logs in. */
    record Login(HttpClient client, String header, String value) {

        HttpRequest.Builder request(String url) {
            return HttpRequest.newBuilder(URI.create(url)).header(header, value);
        }

        /** Sends JSON that is written with single quotes. */
        HttpResponse<String> send(String method, String url, String json) throws IOException, InterruptedException {
            return client.send(
                    request(url)
                            .header("content-type", "application/json")
                            .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        }
    }

    private interface Sender {
        void send(String frame) throws Exception;
    }

    private static final Pattern VALUE = Pattern.compile("record (\\w+)");
    private static final Pattern POSITION = Pattern.compile("(?:^id: ?|\"token\":\"|\"streamNextOffset\":\")([^\"]+)");

    final Transport transport;
    final List<String> values = new CopyOnWriteArrayList<>();
    private final String node;
    private final String topic;
    private volatile String position;
    private volatile String last = "";
    private volatile int welcomes;
    private volatile boolean isPresent;
    private volatile Sender sender;
    private Thread reader;

    OpenSession(Transport transport, String node, String topic) {
        this.transport = transport;
        this.node = node;
        this.topic = topic;
    }

    /** Connects, and continues after the last record that it has received. */
    OpenSession open(Login login) {
        isPresent = false;
        reader = Thread.ofPlatform().daemon().start(() -> {
            try {
                switch (transport) {
                    case WEB_SOCKET, ROOM -> readSocket(login);
                    case LONG_POLLING -> poll(login);
                    case EVENT_STREAM ->
                        readEvents(
                                login,
                                node + "/v1/topics/" + topic + "/records?from=earliest"
                                        + (position == null
                                                ? ""
                                                : "&lastEventId=" + URLEncoder.encode(position, UTF_8)));
                    case DURABLE_EVENTS -> readEvents(login, stream("sse"));
                    case DURABLE_POLL -> pollStream(login);
                }
            } catch (Exception ended) {
                last += " " + ended;
            }
        });
        return this;
    }

    boolean isOpen() {
        return reader.isAlive();
    }

    /** A room gets no records, so its list of members stands for them. */
    boolean has(String value) {
        return transport == Transport.ROOM ? isPresent : values.contains(value);
    }

    void renew(String token) throws Exception {
        sender.send("{'type':'hello','token':'" + token + "'}");
    }

    boolean isRenewed() {
        return welcomes > 1;
    }

    /** Returns false if the text ends the session. */
    private synchronized boolean onText(String text) {
        last = text;
        for (Matcher found = POSITION.matcher(text); found.find(); ) {
            position = found.group(1);
        }
        VALUE.matcher(text).results().forEach(it -> values.add(it.group(1)));
        welcomes += text.contains("\"welcome\"") ? 1 : 0;
        isPresent |= text.contains("\"present\"");
        return !text.contains("not-authorized");
    }

    private void subscribe() throws Exception {
        sender.send("{'type':'hello'}");
        String start = position == null ? "'earliest'" : "{'tokens':['" + position + "']}";
        sender.send(
                transport == Transport.ROOM
                        ? "{'type':'watch','id':1,'topic':'" + topic + "'}"
                        : "{'type':'sub','id':1,'topic':'" + topic + "','from':" + start
                                + ",'credit':{'records':99,'bytes':99999}}");
    }

    private void readSocket(Login login) throws Exception {
        CompletableFuture<Object> ended = new CompletableFuture<>();
        StringBuilder message = new StringBuilder();
        WebSocket socket = login.client
                .newWebSocketBuilder()
                .header(login.header, login.value)
                .subprotocols("tailrace.v1.json")
                .buildAsync(URI.create(node.replace("http", "ws") + "/v1/socket"), new WebSocket.Listener() {
                    @Override
                    public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean isLast) {
                        message.append(part);
                        if (isLast) {
                            if (!OpenSession.this.onText(message.toString())) {
                                ended.complete(message);
                            }
                            message.setLength(0);
                        }
                        from.request(1);
                        return null;
                    }

                    @Override
                    public CompletionStage<?> onClose(WebSocket from, int status, String reason) {
                        ended.complete(status);
                        return null;
                    }

                    @Override
                    public void onError(WebSocket from, Throwable failure) {
                        ended.completeExceptionally(failure);
                    }
                })
                .get();
        try {
            sender = frame -> {
                synchronized (ended) {
                    socket.sendText(frame.replace('\'', '"'), true).get();
                }
            };
            subscribe();
            ended.get();
        } finally {
            socket.abort();
        }
    }

    private void poll(Login login) throws Exception {
        String url = node + "/v1/socket?op=";
        String secret = new JsonObject(login.send("POST", url + "open", "").body()).getString("connection");
        AtomicInteger sends = new AtomicInteger();
        sender = frame -> login.send("POST", url + "send&n=" + sends.getAndIncrement(), secret + "\n" + frame);
        subscribe();
        HttpResponse<String> response;
        int polls = 0;
        do {
            response = login.send("POST", url + "poll&n=" + polls++, secret);
        } while (onText(response.body())
                && response.statusCode() == 200
                && !response.body().contains("\"close\""));
    }

    private void readEvents(Login login, String url) throws Exception {
        try (Stream<String> lines = login.client
                .send(login.request(url).build(), HttpResponse.BodyHandlers.ofLines())
                .body()) {
            lines.filter(it -> !it.isEmpty()).forEach(this::onText);
        }
    }

    private void pollStream(Login login) throws Exception {
        HttpResponse<String> response;
        do {
            response = login.send("GET", stream("long-poll"), "");
            position = response.headers().firstValue("stream-next-offset").orElse(position);
        } while (onText(response.body()) && response.statusCode() < 300);
    }

    private String stream(String live) {
        return node + "/v1/topics/streams/streams/" + topic + "?live=" + live + "&offset="
                + (position == null ? "-1" : position);
    }

    @Override
    public void close() {
        reader.interrupt();
    }

    @Override
    public String toString() {
        return transport + " at " + node + " with " + values + ", last: " + last;
    }
}
