// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.consume.TableChanges;
import io.tailrace.client.internal.consume.TableFeed;
import io.tailrace.client.internal.consume.TableRows;
import io.tailrace.client.internal.net.Operations;
import io.tailrace.client.internal.runtime.Bridge;
import io.tailrace.client.internal.runtime.FlatteningMulti;
import io.tailrace.client.internal.runtime.LazyIterators;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The newest value of each key of a topic, kept in memory and up to date. It has the rows that a page's table has, and needs
 * only Kafka's protocol. Keys are compared with {@code equals}, and byte arrays by content. Thread-safe.
 *
 * <pre>{@code
 * LiveTable<String, Price> prices = consumer.table("prices");
 * prices.ready().await().indefinitely();
 * Price lamp = prices.get("lamp");
 * }</pre>
 *
 * <p>In an outage it keeps its last rows, and {@link TailraceClient#health} reports that. It closes with its client, after the
 * client's processings.
 */
public final class LiveTable<K, V> implements AutoCloseable {
    private final Bridge bridge;
    private final Operations operations;
    private final TableFeed<K, V> feed;
    private final Duration timeout;
    private final Runnable forgetFailure;

    LiveTable(Bridge bridge, Operations operations, TableFeed<K, V> feed, Duration timeout, Runnable forgetFailure) {
        this.bridge = bridge;
        this.operations = operations;
        this.feed = feed;
        this.timeout = timeout;
        this.forgetFailure = forgetFailure;
    }

    /** Completes when the table has loaded the topic for the first time. It waits for brokers without a time limit. */
    public Uni<Void> ready() {
        return operations.read(operation -> feed.ready());
    }

    /**
     * Completes when the table has all records that a reader can get now, such as one that was just sent. Fails after {@link
     * ClientOptions#deliveryTimeout}.
     */
    public Uni<Void> catchUp() {
        return operations.read(operation -> feed.catchUp(timeout));
    }

    /**
     * Returns the key's value, or null if it has no row. It does not block.
     *
     * @throws IllegalStateException if the table is not ready yet, has failed or is closed. Also if the key's newest record is
     *     unreadable, and the consumer does not {@linkplain Consumer#skipUnreadable skip} such records
     */
    public @Nullable V get(@Nullable K key) {
        ConsumerRecord<K, V> row = record(key);
        return row == null ? null : row.value();
    }

    /** Like {@link #get}, with the row's timestamp, offset and headers. */
    public @Nullable ConsumerRecord<K, V> record(@Nullable K key) {
        TableRows.Version<K, V> current = feed.rows().current(TableRows.identity(key));
        RuntimeException unreadable = current == null ? null : current.unreadable();
        if (unreadable != null) {
            throw new IllegalStateException("the row is unreadable: " + unreadable.getMessage(), unreadable);
        }
        return current == null ? null : current.record();
    }

    /** Returns a copy of the readable rows. It may have only some of the changes that arrive meanwhile. */
    public Map<K, V> toMap() {
        Map<K, V> copy = new HashMap<>();
        feed.rows().forEach((key, row) -> copy.put(row.key(), row.value()));
        return copy;
    }

    /**
     * Emits each row once the table is ready, and then the changes. If a key changes several times before the subscriber
     * takes it, it gets only the newest value. The stream completes when the table closes, and fails with it.
     */
    public Multi<TableChange<K, V>> changes() {
        return Multi.createFrom().deferred(() -> {
            TableChanges<K, V> changes = new TableChanges<>();
            Multi<List<TableChange<K, V>>> portions = Consumer.portions(
                            Uni.createFrom().voidItem(), bridge.uni(bridge.caller(), () -> feed.next(changes)))
                    .onTermination()
                    .invoke(() -> bridge.own().runOnContext(here -> feed.unsubscribe(changes)));
            return new FlatteningMulti<>(portions.map(portion -> LazyIterators.map(portion, change -> change)));
        });
    }

    /** Stops reading, and frees the rows. A failure of this table then no longer counts in the client's health. */
    @Override
    public void close() {
        if (!feed.ended().succeeded()) {
            bridge.own().runOnContext(here -> {
                if (feed.ended().failed()) {
                    forgetFailure.run();
                }
                feed.end(null);
            });
        }
    }
}
