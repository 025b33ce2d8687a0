// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.memory.MemoryUse;
import io.tailrace.gateway.decoding.KeyLayout;
import io.tailrace.gateway.memory.GatewayMemory;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The layouts of each topic's keys, as far as this node has read them. A look-up must try all of them before it reports a key as absent.
 * Thread-safe.
 */
final class KeySurveys implements Shareable {

    private static final long MAX_LAYOUT_BYTES = 64 * 1024;
    private static final long SURVEY_BYTES = 300;
    private static final long PARTITION_BYTES = 80;

    private final MemoryAccount account;
    private final SequencedMap<Uuid, Survey> byTopic = new LinkedHashMap<>(16, 0.75f, true);

    /** Has the layout of each key before {@link #progress}, unless it is full. */
    static final class Survey {
        final Set<KeyLayout> layouts = ConcurrentHashMap.newKeySet();
        final ConcurrentMap<Integer, Long> progress = new ConcurrentHashMap<>();
        private final AtomicLong layoutBytes = new AtomicLong();

        void add(@Nullable KeyLayout layout) {
            if (layout != null && !isFull() && layouts.add(layout)) {
                layoutBytes.addAndGet(layout.heapBytes());
            }
        }

        boolean isFull() {
            return layoutBytes.get() > MAX_LAYOUT_BYTES;
        }

        private long heapBytes() {
            return SURVEY_BYTES + layoutBytes.get() + PARTITION_BYTES * progress.size();
        }
    }

    private KeySurveys(MemoryAccount account) {
        this.account = account;
        account.onExcess(this::trim);
    }

    static KeySurveys of(Vertx vertx) {
        MemoryAccount account = GatewayMemory.of(vertx).plan().account(MemoryUse.LAYOUTS);
        return vertx.sharedData()
                .<String, KeySurveys>getLocalMap(KeySurveys.class.getName())
                .computeIfAbsent("node", key -> new KeySurveys(account));
    }

    synchronized boolean has(Uuid topic) {
        return byTopic.containsKey(topic);
    }

    /** Returns the topic's survey. Call {@link #trim} after extending it. */
    synchronized Survey get(Uuid topic) {
        return byTopic.computeIfAbsent(topic, first -> new Survey());
    }

    /** Drops the least recently used surveys. The other half of the account is for the envelopes of Kafka Connect. */
    synchronized void trim() {
        long bytes = byTopic.values().stream().mapToLong(Survey::heapBytes).sum();
        while (!byTopic.isEmpty() && bytes > account.limitBytes() / 2) {
            bytes -= byTopic.pollFirstEntry().getValue().heapBytes();
        }
        account.set(Math.max(0, bytes));
    }
}
