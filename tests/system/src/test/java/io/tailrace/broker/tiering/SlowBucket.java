// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** A bucket in memory on loopback, whose downloads can be slow and whose deletions can hang. */
final class SlowBucket implements AutoCloseable {
    final AtomicInteger heldDeletions = new AtomicInteger();
    final AtomicLong downloadedBytes = new AtomicLong();

    /** Counts the GET requests, which include listings. */
    final AtomicInteger reads = new AtomicInteger();

    /** Counts the downloads of records, as opposed to indexes and descriptions. */
    final AtomicInteger recordReads = new AtomicInteger();

    final AtomicInteger maxReadsInFlight = new AtomicInteger();
    private int readsInFlight;
    volatile boolean holdsDeletions;
    volatile long readDelayMs;

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final Map<String, Buffer> objects = new ConcurrentHashMap<>();
    private final int port = vertx.createHttpServer()
            .requestHandler(request -> request.body().onSuccess(body -> respond(request, body)))
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();

    /** Returns the settings of a node that uses this bucket. */
    Map<String, String> settings() {
        return Map.of(
                "remote.storage.to", "s3://bucket/tests",
                "remote.storage.s3.endpoint", "http://127.0.0.1:" + port,
                "remote.storage.s3.access.key.id", "test",
                "remote.storage.s3.secret.access.key", "test",
                "remote.storage.request.timeout.ms", "600000");
    }

    private void respond(HttpServerRequest request, Buffer body) {
        String name = request.path().replaceFirst("^/bucket/?", "");
        switch (request.method().name()) {
            case "PUT" -> {
                objects.put(name, body);
                request.response().end();
            }
            case "DELETE" -> {
                if (holdsDeletions) {
                    heldDeletions.addAndGet(isRecords(name) ? 1 : 0);
                } else {
                    objects.remove(name);
                    request.response().end();
                }
            }
            default -> {
                reads.incrementAndGet();
                maxReadsInFlight.accumulateAndGet(++readsInFlight, Math::max);
                Future<?> delay = readDelayMs == 0 ? Future.succeededFuture() : vertx.timer(readDelayMs);
                delay.onSuccess(over -> {
                    readsInFlight--;
                    if (name.isEmpty()) {
                        request.response().end(list(request.getParam("prefix")));
                    } else {
                        read(request, name);
                    }
                });
            }
        }
    }

    private static boolean isRecords(String name) {
        return name.matches(".*/\\d{20}-[^/]*");
    }

    private String list(String prefix) {
        return objects.keySet().stream()
                .filter(name -> name.startsWith(prefix))
                .map(name -> prefix + name.substring(prefix.length()).replaceFirst("/.*", ""))
                .distinct()
                .map(name -> "<Key>" + name + "</Key>")
                .collect(Collectors.joining("", "<ListBucketResult>", "</ListBucketResult>"));
    }

    private void read(HttpServerRequest request, String name) {
        Buffer object = objects.get(name);
        if (object == null) {
            request.response().setStatusCode(404).end("<Error><Code>NoSuchKey</Code></Error>");
            return;
        }
        String[] range = request.getHeader("range").split("[=-]", -1);
        int end = Math.min(object.length(), Integer.parseInt(range[2]) + 1);
        downloadedBytes.addAndGet(end - Long.parseLong(range[1]));
        // The name of an object ends with the size of its records.
        if (isRecords(name) && Integer.parseInt(range[1]) < Integer.parseInt(name.replaceFirst(".*-", ""))) {
            recordReads.incrementAndGet();
        }
        request.response().setStatusCode(206).end(object.getBuffer(Integer.parseInt(range[1]), end));
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}
