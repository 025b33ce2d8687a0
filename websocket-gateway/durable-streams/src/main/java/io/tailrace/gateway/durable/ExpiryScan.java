// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamSettings;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;

/**
 * Finds the expired streams that nobody asks for, so that they are deleted and their space is freed. It reads a
 * partition once in chunks, and returns to a chunk when a stream that begins there may have expired. The machine decides
 * whether it has. Confined to one event loop.
 */
final class ExpiryScan {

    private static final int CHUNK_OFFSETS = 8_192;

    /** Limits the work of one round. */
    private static final int MAX_CHUNKS = 16;

    private static final int MAX_HEADS = 32;
    private static final long NEVER = Long.MAX_VALUE;

    /** Keeps the sums of times from overflowing. */
    private static final long MAX_TTL_SECONDS = 1L << 40;

    /** @param dueMs the earliest time at which the stream can expire */
    private record Mortal(String name, long dueMs, long ttlMs) {}

    private record Chunk(long until, long dueMs) {}

    private final PartitionKey partition;
    private final KeyRecords records;
    private final Function<String, Future<StreamReply>> heads;

    /** The chunks in which a living stream with a lifetime begins, by their first offset. */
    private final NavigableMap<Long, Chunk> chunks = new TreeMap<>();

    private long scannedUntil;
    private boolean isRunning;

    /** @param heads sends a HEAD, which deletes an expired stream and renews no other */
    ExpiryScan(PartitionKey partition, KeyRecords records, Function<String, Future<StreamReply>> heads) {
        this.partition = partition;
        this.records = records;
        this.heads = heads;
    }

    /** Runs a round over the committed range of the log, unless one is running. The next round repeats a failed chunk. */
    Future<Void> run(long logStart, long logEnd, long wallMs) {
        if (isRunning) {
            return Future.succeededFuture();
        }
        isRunning = true;
        scannedUntil = Math.max(scannedUntil, logStart);
        List<Long> due = new ArrayList<>();
        chunks.forEach((from, chunk) -> {
            if (chunk.dueMs <= wallMs && due.size() < MAX_CHUNKS) {
                due.add(from);
            }
        });
        Future<Void> round = Future.succeededFuture();
        for (long from : due) {
            long until = chunks.getOrDefault(from, new Chunk(from, 0)).until;
            round = round.compose(done -> scan(from, until, wallMs)
                    .onSuccess(dueMs -> put(from, until, dueMs))
                    .mapEmpty());
        }
        for (int i = 0; i < MAX_CHUNKS; i++) {
            round = round.compose(done -> scanNew(logEnd, wallMs));
        }
        return round.andThen(done -> isRunning = false);
    }

    private Future<Void> scanNew(long logEnd, long wallMs) {
        long from = scannedUntil;
        long first = from - from % CHUNK_OFFSETS;
        long until = Math.min(logEnd, first + CHUNK_OFFSETS);
        return from >= until
                ? Future.succeededFuture()
                : scan(from, until, wallMs)
                        .onSuccess(dueMs -> {
                            scannedUntil = until;
                            Chunk known = chunks.get(first);
                            put(first, until, known == null ? dueMs : Math.min(dueMs, known.dueMs));
                        })
                        .mapEmpty();
    }

    private void put(long from, long until, long dueMs) {
        if (dueMs == NEVER) {
            chunks.remove(from);
        } else {
            chunks.put(from, new Chunk(until, dueMs));
        }
    }

    /** Returns the time at which the range must be scanned again. */
    private Future<Long> scan(long from, long until, long wallMs) {
        Map<String, Mortal> found = new HashMap<>();
        return records.visit(partition, KeyRecords.range(from, until), record -> {
                    note(record, found);
                    return true;
                })
                .compose(visited -> check(List.copyOf(found.values()), wallMs));
    }

    private static void note(Record record, Map<String, Mortal> found) {
        StreamState state = StreamState.of(record);
        StreamSettings settings = state.settings();
        // Each record from the stream's first up to this one is one of its messages, as it is after the creation.
        if (!state.exists() || record.offset() - Math.max(0, state.count() - 1) != state.begin()) {
            return;
        }
        String name = Utils.utf8(record.key());
        if (settings.expiresAtMs() != StreamSettings.NEVER) {
            found.put(name, new Mortal(name, settings.expiresAtMs(), 0));
        } else if (settings.ttlSeconds() != StreamSettings.NEVER) {
            long ttlMs = 1000 * Math.min(settings.ttlSeconds(), MAX_TTL_SECONDS);
            found.put(name, new Mortal(name, record.timestamp() + ttlMs, ttlMs));
        }
    }

    private Future<Long> check(List<Mortal> streams, long wallMs) {
        Future<Long> earliest = Future.succeededFuture(NEVER);
        for (int i = 0; i < streams.size(); i += MAX_HEADS) {
            List<Mortal> some = streams.subList(i, Math.min(streams.size(), i + MAX_HEADS));
            earliest = earliest.compose(before -> Future.all(
                            some.stream().map(it -> check(it, wallMs)).toList())
                    .map(all -> all.<Long>list().stream().reduce(before, Math::min)));
        }
        return earliest;
    }

    private Future<Long> check(Mortal stream, long wallMs) {
        return stream.dueMs > wallMs
                ? Future.succeededFuture(stream.dueMs)
                : heads.apply(stream.name)
                        .map(reply -> reply.status() == Status.NOT_FOUND ? NEVER : wallMs + stream.ttlMs / 4);
    }
}
