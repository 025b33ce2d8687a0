// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Eventually;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A blocking client over the JDK's WebSocket that returns frames one at a time. */
public final class Socket implements WebSocket.Listener, AutoCloseable {

    private static final int TIMEOUT_S = 60;

    private final BlockingQueue<JsonObject> frames = new LinkedBlockingQueue<>();
    private final BlockingQueue<ByteBuffer> binaryFrames = new LinkedBlockingQueue<>();
    private final BlockingQueue<ByteBuffer> pongs = new LinkedBlockingQueue<>();
    private final CompletableFuture<Integer> closed = new CompletableFuture<>();
    private final CompletableFuture<String> ended = new CompletableFuture<>();
    private final List<String> values = new ArrayList<>();
    private final StringBuilder partial = new StringBuilder();
    private final ByteArrayOutputStream partialBinary = new ByteArrayOutputStream();
    private volatile String closeReason = "";
    private WebSocket socket;

    public static Socket open(HttpClient client, URI address) {
        return open(client, address, "tailrace.v1.json");
    }

    /** Connects, and offers the preferred sub-protocol before the others. */
    public static Socket open(HttpClient client, URI address, String preferred, String... others) {
        return open(client.newWebSocketBuilder().subprotocols(preferred, others), address);
    }

    public static Socket open(WebSocket.Builder handshake, URI address) {
        Socket opened = new Socket();
        opened.socket = handshake.buildAsync(address, opened).join();
        return opened;
    }

    /** Returns the underlying socket, for tests that send fragments or control frames. */
    WebSocket raw() {
        return socket;
    }

    public void send(String text) {
        socket.sendText(text, true).join();
    }

    public void send(byte[] message) {
        socket.sendBinary(ByteBuffer.wrap(message), true).join();
    }

    @Override
    public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean last) {
        partial.append(part);
        if (last) {
            frames.add(new JsonObject(partial.toString()));
            partial.setLength(0);
        }
        from.request(1);
        return null;
    }

    @Override
    public CompletionStage<?> onBinary(WebSocket from, ByteBuffer part, boolean last) {
        byte[] bytes = new byte[part.remaining()];
        part.get(bytes);
        partialBinary.writeBytes(bytes);
        if (last) {
            binaryFrames.add(ByteBuffer.wrap(partialBinary.toByteArray()));
            partialBinary.reset();
        }
        from.request(1);
        return null;
    }

    @Override
    public CompletionStage<?> onPong(WebSocket from, ByteBuffer message) {
        pongs.add(ByteBuffer.allocate(message.remaining()).put(message).flip());
        from.request(1);
        return null;
    }

    @Override
    public CompletionStage<?> onClose(WebSocket from, int status, String reason) {
        closeReason = reason;
        closed.complete(status);
        ended.complete("closed with " + status + " " + reason);
        return null;
    }

    @Override
    public void onError(WebSocket from, Throwable failure) {
        ended.complete("broken by " + failure);
    }

    /** Waits until the connection is closed or broken, and returns the text frames that were not taken yet. */
    List<JsonObject> remainingFrames() throws Exception {
        ended.get(TIMEOUT_S, TimeUnit.SECONDS);
        List<JsonObject> remaining = new ArrayList<>();
        frames.drainTo(remaining);
        return remaining;
    }

    public JsonObject next() throws InterruptedException {
        JsonObject frame = frames.poll(TIMEOUT_S, TimeUnit.SECONDS);
        assertThat(frame)
                .as("nothing came any more, and the socket is %s", ended.getNow("open"))
                .isNotNull();
        return frame;
    }

    public ByteBuffer nextBinary() throws InterruptedException {
        ByteBuffer frame = binaryFrames.poll(TIMEOUT_S, TimeUnit.SECONDS);
        assertThat(frame).as("nothing came any more but %s", frames).isNotNull();
        return frame;
    }

    /** Waits for a frame, and returns true if a binary one has come. */
    public boolean isNextBinary() {
        Eventually.until(() -> !frames.isEmpty() || !binaryFrames.isEmpty());
        return !binaryFrames.isEmpty();
    }

    ByteBuffer nextPong() throws InterruptedException {
        return pongs.poll(TIMEOUT_S, TimeUnit.SECONDS);
    }

    /** Returns a future that completes with the status of the server's close frame. */
    public CompletableFuture<Integer> closed() {
        return closed;
    }

    /** Waits for the server's close frame, and returns its status. */
    int closeStatus() throws Exception {
        return closed.get(TIMEOUT_S, TimeUnit.SECONDS);
    }

    /** Waits for the server's close frame, and returns its reason. */
    String closeReason() throws Exception {
        closeStatus();
        return closeReason;
    }

    /** Returns the next frame of one of these types, and skips all others. */
    public JsonObject next(String... types) throws InterruptedException {
        while (true) {
            JsonObject frame = next();
            if (Arrays.asList(types).contains(frame.getString("type"))) {
                return frame;
            }
            keep(frame);
        }
    }

    /** Returns the next {@code count} values; fails if a data frame brings more. */
    public List<String> values(int count) throws InterruptedException {
        values.clear();
        while (values.size() < count) {
            keep(next());
        }
        assertThat(values).hasSize(count);
        return List.copyOf(values);
    }

    /** Waits for {@code count} values, including those of skipped frames, and returns all. */
    List<String> allValues(int count) throws InterruptedException {
        while (values.size() < count) {
            keep(next());
        }
        return List.copyOf(values);
    }

    private void keep(JsonObject frame) {
        if ("data".equals(frame.getString("type"))) {
            JsonArray records = frame.getJsonArray("records");
            for (int i = 0; i < records.size(); i++) {
                values.add(records.getJsonObject(i).getString("value"));
            }
        }
    }

    @Override
    public void close() {
        socket.abort();
    }
}
