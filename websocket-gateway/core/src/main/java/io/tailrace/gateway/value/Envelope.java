// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.memory.MemoryAccount;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The start of Kafka Connect's {@code {"schema":…,"payload":…}}, up to the payload. It is most of a record and seldom
 * changes, so recent ones are recognised by their bytes and not parsed again.
 */
final class Envelope {

    static final String SCHEMA = "schema";
    static final String PAYLOAD = "payload";

    private static final byte[] START = "{\"schema\":".getBytes(UTF_8);
    private static final int MAX_CACHED = 128;
    private static final int MAX_HEAD_BYTES = 512 * 1024;

    /** The oldest first. Writers hold its monitor. */
    private static final List<Envelope> CACHE = new CopyOnWriteArrayList<>();

    /** The cache takes at most half of this account. The cache's monitor guards both fields. */
    private static MemoryAccount account = MemoryAccount.fixed(4 << 20);

    private static long chargedBytes;

    private final byte[] head;
    final FieldTypes types;

    private Envelope(byte[] head, FieldTypes types) {
        this.head = head;
        this.types = types;
    }

    int payloadAt() {
        return head.length;
    }

    /** Returns false if the bytes certainly have no envelope. */
    static boolean mayBeIn(ByteBuffer bytes) {
        int matched = 0;
        for (int at = bytes.position(); at < bytes.limit(); at++) {
            byte next = bytes.get(at);
            if (!JsonBytes.isSpace(next)) {
                if (matched == START.length) {
                    return next == '{' || next == 'n';
                }
                if (next != START[matched++]) {
                    return false;
                }
            }
        }
        return false;
    }

    /** Returns the envelope of unchecked bytes, if it is cached and they are valid. */
    static @Nullable Envelope cached(JsonBytes json) {
        int last = json.bytes.length - 1;
        for (Envelope it : CACHE) {
            int length = it.head.length;
            if (length < last && Arrays.equals(it.head, 0, length, json.bytes, 0, length)) {
                return json.bytes[last] == '}' && json.skipSpace(length) == length && json.isValid(length, last)
                        ? it
                        : null;
            }
        }
        return null;
    }

    /** Returns the envelope of valid JSON, or null if it has none. */
    static @Nullable Envelope parse(JsonBytes json, int root) {
        JsonBytes.Children fields = json.children(root);
        int schema = fields.next() && fields.hasName(SCHEMA) ? fields.at : JsonBytes.NONE;
        int payload = schema != JsonBytes.NONE && fields.next() && fields.hasName(PAYLOAD) ? fields.at : JsonBytes.NONE;
        if (payload == JsonBytes.NONE
                || fields.next()
                || (json.isObject(schema) && json.child(schema, "type") == JsonBytes.NONE)) {
            return null;
        }
        if (payload > MAX_HEAD_BYTES) {
            return null; // The tree of such a schema would take many megabytes for each record.
        }
        Envelope parsed = new Envelope(Arrays.copyOf(json.bytes, payload), FieldTypes.ofConnect(json.source(schema)));
        synchronized (CACHE) {
            CACHE.removeIf(it -> Arrays.equals(it.head, parsed.head));
            CACHE.add(parsed);
            trim();
        }
        return parsed;
    }

    static void chargeTo(MemoryAccount next) {
        synchronized (CACHE) {
            CACHE.clear();
            trim();
            account = next;
        }
        next.onExcess(Envelope::trim);
    }

    private static void trim() {
        synchronized (CACHE) {
            long bytes = CACHE.stream().mapToLong(Envelope::heapBytes).sum();
            while (CACHE.size() > MAX_CACHED || bytes > account.limitBytes() / 2) {
                bytes -= CACHE.removeFirst().heapBytes();
            }
            account.add(bytes - chargedBytes);
            chargedBytes = bytes;
        }
    }

    /** The types take at most twice the size of their text. */
    private long heapBytes() {
        return 100 + 3L * head.length;
    }
}
