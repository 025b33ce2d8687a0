// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.keys.KeyHits;
import io.tailrace.log.keys.KeyQuery;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.DisconnectException;

/** Looks up keys in the index of any node. The part of the log that a result covers must have no other record of the key. */
final class KeyReader implements CheckingClient {

    private static final long MAX_WAIT_MS = 2_000;

    private final Workload workload;
    private final Client client;

    KeyReader(Workload workload, Client client) {
        this.workload = workload;
        this.client = client;
    }

    @Override
    public Future<?> run() {
        return client.repeat(
                workload::isRunning, () -> lookUp(client.anyHost(), client.pick(Plan.partitions(Plan.EVENTS))));
    }

    /** Fails unless the index covers all records that consumers have read. */
    private Future<?> lookUp(Host host, TopicPartition partition) {
        NavigableMap<Long, Long> records = workload.consumed(partition);
        long until = records.isEmpty() ? 0 : records.lastKey() + 1;
        ByteBuffer key = Workload.keyOf(client.random.nextInt(Workload.KEYS));
        KeyQuery query = new KeyQuery(Set.of(key), Set.of(), 0, until, client.random.nextBoolean(), 10_000);
        return host.node()
                .call(node -> node.core()
                        .metadata()
                        .image()
                        .topic(Plan.EVENTS)
                        .map(topic -> PartitionKey.of(topic, partition.partition()))
                        .map(it -> node.keyIndexes().find(it, query, MAX_WAIT_MS))
                        .orElseGet(() -> Future.failedFuture(DisconnectException.INSTANCE)))
                .compose(found -> {
                    KeyHits hits = found.orElse(new KeyHits(0, 0, List.of()));
                    records.subMap(hits.from(), hits.until()).forEach((offset, value) -> {
                        if (Workload.keyOf(value).equals(key) && Collections.binarySearch(hits.offsets(), offset) < 0) {
                            workload.scheduler()
                                    .violation("MISSED_KEY: node " + host.id() + " omits offset " + offset + " of "
                                            + partition + ": " + hits);
                        }
                    });
                    workload.count("look-ups by key");
                    return hits.from() == 0 && hits.until() >= until
                            ? Future.succeededFuture()
                            : Future.failedFuture(DisconnectException.INSTANCE);
                });
    }

    @Override
    public Future<?> verify() {
        return client.untilEachSucceeds(
                client.hosts(), host -> client.untilEachSucceeds(Plan.partitions(Plan.EVENTS), it -> lookUp(host, it)));
    }
}
