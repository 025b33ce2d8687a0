// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.WebSocket;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One WebSocket subscriber of the benchmark. To save CPU it does not parse data frames, but only searches them for the
 * {@link Mark} in each record's value. It counts missing and repeated records.
 *
 * <p>Confined to the event loop of its socket; the counters may be read from any thread.
 */
final class Client {

    private static final byte[] DATA = "{\"type\":\"data\"".getBytes(StandardCharsets.US_ASCII);
    private static final int TOKEN_SEARCH_BYTES = 400;
    private static final int BINARY_RECORDS = 1;
    private static final int BINARY_BATCHES = 5;

    private final int number;
    private final Request request;
    private final LongConsumer latencyNs;
    private final Map<Integer, String> tokens = new TreeMap<>();
    private @Nullable WebSocket socket;
    private @Nullable Runnable onOpen;
    private long next = -1;
    private volatile long received;
    private volatile long wrong;

    /**
     * The parameters with which a benchmark client subscribes.
     *
     * @param keyed whether client n subscribes only to key n, whose records are numbered consecutively
     * @param records the credit, which is the number of records that the gateway may send; 0 to receive none
     * @param resumes whether the client keeps resume tokens, to continue after a reconnect
     * @param binary the binary format to request, "records" or "batches", for a topic with one partition; null for JSON
     * @param tokens access tokens, of which the n-th allows client n to read key n; null if clients select their key by
     *     a filter
     * @param prefix a key prefix by which all clients filter; null for all records
     */
    record Request(
            @Nullable String topic,
            boolean keyed,
            long records,
            boolean resumes,
            @Nullable String binary,
            @Nullable List<String> tokens,
            @Nullable String prefix) {

        Request(@Nullable String topic, boolean keyed, long records, boolean resumes) {
            this(topic, keyed, records, resumes, null, null, null);
        }

        /**
         * Returns true if the sequence numbers in this client's records must be consecutive, so that gaps can be
         * detected.
         */
        boolean isNumbered() {
            return keyed || binary != null;
        }
    }

    Client(int number, Request request, LongConsumer latencyNs) {
        this.number = number;
        this.request = request;
        this.latencyNs = latencyNs;
    }

    String subProtocol() {
        return request.binary == null ? "tailrace.v1.json" : "tailrace.v1.bin";
    }

    /**
     * Sends the hello frame and subscribes. Runs {@code open} when the server has confirmed the subscription, or after
     * the welcome frame if there is no subscription.
     */
    void start(WebSocket opened, Runnable open) {
        socket = opened;
        onOpen = open;
        opened.handler(this::onFrame);
        JsonObject hello = new JsonObject().put("type", "hello");
        send(request.tokens == null ? hello : hello.put("token", request.tokens.get(number)));
        if (request.topic != null) {
            JsonObject subscribe = new JsonObject()
                    .put("type", "sub")
                    .put("id", 1)
                    .put("topic", request.topic)
                    .put(
                            "credit",
                            new JsonObject().put("records", request.records).put("bytes", request.records * 4096));
            if (request.prefix != null) {
                subscribe.put("filter", new JsonObject().put("keyPrefix", request.prefix));
            } else if (request.keyed && request.tokens == null) {
                subscribe.put(
                        "filter", new JsonObject().put("key", new String(Load.key(number), StandardCharsets.US_ASCII)));
            }
            if (request.binary != null) {
                subscribe.put("format", request.binary);
            }
            if (!tokens.isEmpty()) {
                subscribe.put(
                        "from",
                        new JsonObject().put("tokens", tokens.values().stream().toList()));
            }
            send(subscribe);
        }
    }

    private void send(JsonObject frame) {
        WebSocket open = socket;
        if (open != null) {
            // Ignore a failed write. The final check notices the records that this client then misses.
            open.writeTextMessage(frame.encode()).onFailure(lost -> {});
        }
    }

    private void onFrame(Buffer frame) {
        if (isData(frame)) {
            long nowNs = System.nanoTime();
            Mark.find(frame, (dueNs, mark) -> onRecord(nowNs - dueNs, mark));
            if (request.resumes) {
                keepToken(frame);
            }
        } else {
            onOther(frame.toJsonObject());
        }
    }

    private boolean isData(Buffer frame) {
        return request.binary == null
                ? isJsonData(frame)
                : frame.getByte(0) == BINARY_RECORDS || frame.getByte(0) == BINARY_BATCHES;
    }

    private static boolean isJsonData(Buffer frame) {
        if (frame.length() < DATA.length) {
            return false;
        }
        for (int i = 0; i < DATA.length; i++) {
            if (frame.getByte(i) != DATA[i]) {
                return false;
            }
        }
        return true;
    }

    @SuppressWarnings("NonAtomicOperationOnVolatileField") // only the socket's event loop writes the counters
    private void onRecord(long ageNs, long mark) {
        if (request.isNumbered()) {
            wrong += next >= 0 && mark != next ? 1 : 0;
            next = mark + 1;
        }
        received++;
        latencyNs.accept(ageNs);
    }

    private void keepToken(Buffer frame) {
        String end = frame.getString(Math.max(0, frame.length() - TOKEN_SEARCH_BYTES), frame.length(), "US-ASCII");
        int at = end.lastIndexOf("\"token\":\"");
        int partitionAt = "{\"type\":\"data\",\"id\":1,\"partition\":".length();
        String begin = frame.getString(partitionAt, partitionAt + 8, "US-ASCII");
        if (at >= 0) {
            tokens.put(
                    Integer.parseInt(begin.substring(0, begin.indexOf(','))),
                    end.substring(at + "\"token\":\"".length(), end.length() - 2));
        }
    }

    private void onOther(JsonObject frame) {
        switch (frame.getString("type")) {
            case "welcome" -> {
                if (request.topic == null) {
                    opened();
                }
            }
            case "subbed" -> {
                if (request.resumes) {
                    frame.getJsonObject("positions")
                            .forEach(it -> tokens.put(
                                    Integer.valueOf(it.getKey()), ((JsonObject) it.getValue()).getString("token")));
                }
                opened();
            }
            case "err", "gap" -> throw new IllegalStateException("client " + number + " received " + frame.encode());
            default -> {}
        }
    }

    private void opened() {
        Runnable open = onOpen;
        onOpen = null;
        if (open != null) {
            open.run();
        }
    }

    /** Closes the connection without unsubscribing. */
    void cut() {
        WebSocket open = socket;
        if (open != null) {
            open.handler(null);
            open.close().onFailure(lost -> {});
        }
    }

    long received() {
        return received;
    }

    /** Returns the number of records that were missing, repeated or out of order. */
    long wrong() {
        return wrong;
    }

    /** Returns the sequence number that this client expects in its next record, or -1 before the first record. */
    long next() {
        return next;
    }
}
