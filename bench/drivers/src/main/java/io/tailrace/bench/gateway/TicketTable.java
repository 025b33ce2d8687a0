// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import io.vertx.core.http.WebSocket;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** A client with a live table of one tenant's newest tickets. Thread-safe. */
final class TicketTable {

    static final int LIMIT = 50;

    private static final int CREDIT_RECORDS = 1_000;
    private static final long TIMEOUT_S = 120;

    private final WebSocket socket;
    private final CompletableFuture<Long> welcomeNs = new CompletableFuture<>();
    private final CompletableFuture<Long> firstRowsNs = new CompletableFuture<>();
    private final Map<String, Long> versions = new HashMap<>();
    private LongConsumer onVersion = version -> {};
    private long total = -1;
    private long usedRecords;
    private long usedBytes;
    private @Nullable String failure;

    TicketTable(WebSocket socket) {
        this.socket = socket;
    }

    /** Logs in and opens the table. Returns the nanoseconds from the table's request until it has its rows. */
    long open(String view, String token) throws Exception {
        socket.textMessageHandler(text -> onFrame(new JsonObject(text)));
        socket.closeHandler(closed -> fail("the node has closed a connection: " + socket.closeReason()));
        send(JsonObject.of("type", "hello", "token", token));
        welcomeNs.get(TIMEOUT_S, TimeUnit.SECONDS);
        long startNs = System.nanoTime();
        send(JsonObject.of(
                        "type", "table", "id", 1, "topic", view, "orderBy", "-version", "limit", LIMIT, "total", true)
                .put("filter", JsonObject.of("json", JsonObject.of("status", "open")))
                .put("credit", JsonObject.of("records", CREDIT_RECORDS, "bytes", 1 << 20)));
        return firstRowsNs.get(TIMEOUT_S, TimeUnit.SECONDS) - startNs;
    }

    /** Replaces the listener that gets the version of each arriving row. */
    synchronized void onVersion(LongConsumer listener) {
        onVersion = listener;
    }

    /** Returns true if the table has exactly these versions and this total. Throws if it has failed. */
    synchronized boolean has(List<Long> ascending, long expectedTotal) {
        if (failure != null) {
            throw new IllegalStateException(failure);
        }
        return total == expectedTotal
                && versions.values().stream().sorted().toList().equals(ascending);
    }

    private synchronized void onFrame(JsonObject frame) {
        switch (frame.getString("type")) {
            case "welcome" -> welcomeNs.complete(System.nanoTime());
            case "rows" -> onRows(frame);
            case "err" -> fail("a table has received " + frame.encode());
            default -> {}
        }
    }

    private void onRows(JsonObject frame) {
        if (frame.getBoolean("reset", false)) {
            versions.clear();
        }
        JsonArray removed = frame.getJsonArray("removed");
        JsonArray rows = frame.getJsonArray("rows");
        removed.forEach(key -> versions.remove(key.toString()));
        for (int i = 0; i < rows.size(); i++) {
            JsonObject row = rows.getJsonObject(i);
            long version = new JsonObject(row.getString("value")).getLong("version");
            versions.put(row.getString("key"), version);
            onVersion.accept(version);
        }
        total = frame.getLong("total", total);
        if (versions.size() >= LIMIT && !frame.getString("state").equals("loading")) {
            firstRowsNs.complete(System.nanoTime());
        }
        usedRecords += rows.size() + removed.size();
        usedBytes += frame.getLong("bytes");
        if (usedRecords >= CREDIT_RECORDS / 2) {
            send(JsonObject.of("type", "credit", "id", 1, "records", usedRecords, "bytes", usedBytes));
            usedRecords = 0;
            usedBytes = 0;
        }
    }

    private void send(JsonObject frame) {
        socket.writeTextMessage(frame.encode()).onFailure(lost -> fail(lost.toString()));
    }

    private synchronized void fail(String reason) {
        failure = failure == null ? reason : failure;
        welcomeNs.completeExceptionally(new IllegalStateException(reason));
        firstRowsNs.completeExceptionally(new IllegalStateException(reason));
    }
}
