// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.coordinator;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.BusException;
import io.tailrace.cluster.bus.LogReplay;
import io.tailrace.cluster.bus.LogReplay.ReplayException;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.coordinator.Batch;
import io.tailrace.cluster.coordinator.CoordinatorEvent;
import io.tailrace.cluster.coordinator.CoordinatorRecordCodec;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;

/**
 * Reads a coordinator partition from its start to its end with a {@link LogReplay}. A worker thread decodes the batches.
 * The consumer gets each part on the context.
 */
record CoordinatorLoader(
        Bus bus,
        Context context,
        CoordinatorRecordCodec codec,
        PartitionKey partition,
        int leaderEpoch,
        Consumer<List<CoordinatorEvent.Entry>> part) {

    /** Loads the partition. Completes with NONE or with the error, and never fails. */
    Future<Errors> load() {
        Promise<Void> loaded = Promise.promise();
        read(LogReplay.asLeader(partition, leaderEpoch), loaded);
        return loaded.future().map(Errors.NONE).otherwise(CoordinatorLoader::errorOf);
    }

    private void read(LogReplay replay, Promise<Void> loaded) {
        if (replay.isLoaded()) {
            loaded.complete();
            return;
        }
        List<CoordinatorEvent.Entry> entries = new ArrayList<>();
        bus.ask(bus.shardOf(partition), replay.nextRequest(SteadyClock.nowMs()))
                .compose(reply -> context.executeBlocking(() -> {
                    replay.onReply(reply, batches -> decode(batches, entries));
                    return entries;
                }))
                .map(decoded -> {
                    if (!decoded.isEmpty()) {
                        part.accept(decoded);
                    }
                    return replay;
                })
                .onComplete(next -> read(next, loaded), loaded::fail);
    }

    private void decode(LogReplay.Part found, List<CoordinatorEvent.Entry> entries) {
        for (MutableRecordBatch batch :
                MemoryRecords.readableRecords(found.batches()).batches()) {
            long producerId = batch.isTransactional() ? batch.producerId() : Batch.NO_PRODUCER_ID;
            for (Record record : batch) {
                if (record.offset() < found.fromOffset()) {
                    continue;
                }
                if (batch.isControlBatch()) {
                    marker(batch, record, entries);
                } else if (record.hasKey()) {
                    codec.decode(record.key(), record.hasValue() ? record.value() : null)
                            .ifPresent(read -> entries.add(new CoordinatorEvent.Stored(read, producerId)));
                }
            }
        }
    }

    private static void marker(MutableRecordBatch batch, Record record, List<CoordinatorEvent.Entry> entries) {
        ControlRecordType type = ControlRecordType.parse(record.key());
        if (type == ControlRecordType.COMMIT || type == ControlRecordType.ABORT) {
            boolean committed = EndTransactionMarker.deserialize(record).controlType() == ControlRecordType.COMMIT;
            entries.add(new CoordinatorEvent.Marked(batch.producerId(), batch.producerEpoch(), committed));
        }
    }

    private static Errors errorOf(Throwable failure) {
        return failure instanceof ReplayException replay ? replay.error() : BusException.errorOf(failure);
    }
}
