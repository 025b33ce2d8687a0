// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.gateway.session.ErrorCode;
import io.tailrace.gateway.session.Partitions;
import io.tailrace.gateway.wire.Encoding;
import io.tailrace.gateway.wire.View;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The live tables of this node. A topic is loaded into memory when a client first opens it as a table here, whichever nodes
 * lead it. All its clients share these rows, whatever their filters and tokens.
 *
 * <p>If a topic exceeds the memory, each filter gets a table with only its own keys and values. If that is too large as
 * well, its clients get an error.
 *
 * <p>All state belongs to one worker thread. Any thread may call the public methods.
 */
public final class Tables {
    private static final Logger LOG = LoggerFactory.getLogger(Tables.class);

    private static final int MAX_READS_IN_FLIGHT = 4;
    private static final long TICK_MS = 1_000;

    /** How long a table stays without readers, unless its memory is needed. */
    private static final long IDLE_MS = 300_000;

    /** How long a table that took all the memory is not tried again. A smaller one waits in proportion. */
    private static final long OVERSIZED_MS = 600_000;

    private static final int MAX_OVERSIZED = 256;
    private static final View ALL = View.all(Encoding.JSON_FRAME);

    /** The order in which tables give up their memory: idle ones, then loading ones, and the largest of each first. */
    private static final Comparator<TableHost> EVICTION = Comparator.comparing((TableHost it) -> !it.isIdle())
            .thenComparing(TableHost::isLoaded)
            .thenComparingLong(it -> -it.heapBytes());

    private final ContextInternal context;
    private final LogShards logs;
    private final MetadataView metadata;
    private final ToLongFunction<TopicImage> deleteRetentionMs;
    private final TableMemory memory;
    private final PageCache pages;
    private final Map<Table.Source, TableHost> hosts = new HashMap<>();
    private final Map<Table.Source, Long> oversizedUntilMs = new HashMap<>();
    private final Queue<Supplier<Future<Void>>> queuedReads = new ArrayDeque<>();
    private final AtomicBoolean isUpdateQueued = new AtomicBoolean();
    private final GatewayMemory.Reservation reservation =
            GatewayMemory.ofThisProcess().reserve(GatewayMemory.Use.TABLES, "", 0);
    private int readsInFlight;
    private volatile boolean isTicking;
    private volatile boolean wasUsed;
    private volatile boolean isClosed;

    /** @param maxBytes the heap for all tables together */
    public Tables(
            Vertx vertx,
            LogShards logs,
            MetadataView metadata,
            ToLongFunction<TopicImage> deleteRetentionMs,
            long maxBytes) {
        VertxInternal internal = (VertxInternal) vertx;
        this.context = internal.contextBuilder()
                .withThreadingModel(ThreadingModel.WORKER)
                .withWorkerPool(internal.createSharedWorkerPool("tailrace-tables", 1, 1, TimeUnit.MINUTES)
                        .get())
                .build();
        this.logs = logs;
        this.metadata = metadata;
        this.deleteRetentionMs = deleteRetentionMs;
        this.memory = new TableMemory(maxBytes);
        this.pages = new PageCache(memory.maxPageBytes);
        metadata.onChange(image -> {
            if (isTicking && isUpdateQueued.compareAndSet(false, true)) {
                execute(this::updateTopics);
            }
        });
    }

    /** Opens a table for a client. The view's filter must already be limited to the keys that the client may read. */
    public TableReader open(Uuid topicId, Partitions partitions, View view, TableReader.Listener listener) {
        TableReader reader = new TableReader(this, topicId, partitions, view, listener);
        wasUsed = true;
        execute(() -> place(reader));
        return reader;
    }

    /** Stops all tables. Call it after the connections have closed. */
    public void close() {
        if (wasUsed) {
            execute(reservation::close);
        }
        isClosed = true;
    }

    boolean isClosed() {
        return isClosed;
    }

    LogShards logs() {
        return logs;
    }

    PageCache pages() {
        return pages;
    }

    void execute(Runnable task) {
        if (!isClosed) {
            context.runOnContext(here -> task.run());
        }
    }

    void after(long delayMs, Runnable task) {
        if (!isClosed) {
            context.setTimer(delayMs, due -> task.run());
        }
    }

    /** Starts a large read when few others are in flight. */
    void inTurn(Supplier<Future<Void>> read) {
        queuedReads.add(read);
        startReads();
    }

    private void startReads() {
        while (readsInFlight < MAX_READS_IN_FLIGHT && !queuedReads.isEmpty()) {
            readsInFlight++;
            queuedReads
                    .remove()
                    .get()
                    .onComplete(done -> execute(() -> {
                        readsInFlight--;
                        startReads();
                    }));
        }
    }

    private void place(TableReader reader) {
        if (!isTicking) {
            isTicking = true;
            after(TICK_MS, this::tick);
        }
        TopicImage topic = metadata.image().topic(reader.topicId).orElse(null);
        if (topic == null) {
            reader.fail(ErrorCode.UNKNOWN_TOPIC, "the topic was deleted");
            return;
        }
        Table.Source whole = new Table.Source(reader.topicId, reader.partitions, ALL);
        Table.Source filtered = reader.view.filter().isAll()
                ? whole
                : new Table.Source(reader.topicId, reader.partitions, reader.view.withoutEncoding());
        Table.Source source = isOversized(whole) || hosts.containsKey(filtered) ? filtered : whole;
        if (isOversized(source)) {
            reader.fail(
                    ErrorCode.LIMIT,
                    "the table of " + topic.name() + " does not fit into the " + (memory.maxRowBytes >> 20)
                            + " MiB that this node has for all tables; use a narrower filter, or a larger heap (TAILRACE_HEAP)");
            return;
        }
        TableHost host = hosts.computeIfAbsent(source, first -> new TableHost(this, source, topic, memory));
        host.update(topic, deleteRetentionMs.applyAsLong(topic));
        reader.moveTo(host);
        reader.wake();
        host.add(reader);
    }

    private boolean isOversized(Table.Source source) {
        return SteadyClock.nowMs() < oversizedUntilMs.getOrDefault(source, Long.MIN_VALUE);
    }

    /** Discards a table. Its readers get the snapshot of a new one, or an error. */
    void rebuild(TableHost host) {
        hosts.remove(host.source(), host);
        host.close().forEach(this::place);
    }

    private void updateTopics() {
        isUpdateQueued.set(false);
        for (TableHost host : List.copyOf(hosts.values())) {
            metadata.image()
                    .topic(host.source().topicId())
                    .ifPresentOrElse(
                            topic -> host.update(topic, deleteRetentionMs.applyAsLong(topic)), () -> rebuild(host));
        }
    }

    private void tick() {
        isTicking = !hosts.isEmpty();
        if (isTicking) {
            after(TICK_MS, this::tick);
        }
        pages.clear();
        long nowMs = SteadyClock.nowMs();
        hosts.values().stream()
                .filter(it -> it.isIdle()
                        && (nowMs - it.usedMs() > IDLE_MS
                                || GatewayMemory.ofThisProcess().isFull()))
                .toList()
                .forEach(this::rebuild);
        List.copyOf(hosts.values()).forEach(host -> host.tick(nowMs));
        chargeGateway();
    }

    void enforceLimits() {
        while (memory.rowBytes > memory.maxRowBytes) {
            evict(Collections.min(hosts.values(), EVICTION));
        }
        chargeGateway();
        // Acting at half of the limit leaves room for the changes of readers that keep up.
        if (memory.changeBytes > memory.maxChangeBytes / 2) {
            hosts.values().forEach(TableHost::trimChanges);
            List<Changes> largestFirst = hosts.values().stream()
                    .flatMap(host -> host.table().selections().stream())
                    .map(selection -> selection.changes)
                    .sorted(Comparator.comparingLong(Changes::heapBytes).reversed())
                    .toList();
            for (Changes changes : largestFirst) {
                if (memory.changeBytes > memory.maxChangeBytes / 3) {
                    changes.forgetOlderHalf();
                }
            }
        }
    }

    /** Charges the tables to the gateway's budget. If that is exhausted, only the tables that already have readers stay. */
    private void chargeGateway() {
        while (!reservation.tryResize(memory.usedBytes())) {
            TableHost host = Collections.min(hosts.values(), EVICTION);
            if (host.isLoaded() && !host.isIdle()) {
                reservation.resize(memory.usedBytes());
                return;
            }
            hosts.remove(host.source());
            host.close().forEach(reader -> reader.fail(ErrorCode.UNAVAILABLE, GatewayMemory.FULL));
        }
    }

    private void evict(TableHost host) {
        if (!host.isIdle()) {
            if (host.source().kept().equals(ALL)) {
                LOG.warn(
                        "the table of {} does not fit into the {} MiB for all tables, so its clients need filters; a larger heap (TAILRACE_HEAP) raises the limit",
                        host.topicName(),
                        memory.maxRowBytes >> 20);
            }
            long pauseMs = TICK_MS + OVERSIZED_MS * host.heapBytes() / memory.rowBytes;
            oversizedUntilMs.put(host.source(), SteadyClock.nowMs() + pauseMs);
            if (oversizedUntilMs.size() > MAX_OVERSIZED) {
                oversizedUntilMs.entrySet().stream()
                        .filter(it -> !it.getKey().equals(host.source()))
                        .min(Map.Entry.comparingByValue())
                        .ifPresent(soonest -> oversizedUntilMs.remove(soonest.getKey()));
            }
        }
        rebuild(host);
    }
}
