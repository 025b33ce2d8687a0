// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.ShardSplit;
import io.tailrace.broker.coordinator.CoordinatorBatches;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.coordinator.Batch;
import io.tailrace.cluster.group.OffsetRequest;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Writes transaction markers to partitions that this node leads. Markers for {@code __consumer_offsets} go through the
 * group coordinator, which applies or drops the transaction's offsets. Thread-safe; futures complete on the caller's
 * context.
 */
public final class LocalMarkers {

    private static final short ACKS_ALL = -1;
    private static final long TIMEOUT_MS = 5_000;

    /**
     * A partition that must get the marker.
     *
     * @param onResult receives NONE when the marker is in the log of every in-sync replica, else the error
     */
    public record Recipient(String topic, int partition, Consumer<Errors> onResult) {}

    private final Bus bus;
    private final MetadataView metadata;
    private final GroupCoordinators groups;

    public LocalMarkers(Bus bus, MetadataView metadata, GroupCoordinators groups) {
        this.bus = bus;
        this.metadata = metadata;
        this.groups = groups;
    }

    /** Completes when every recipient has its result; never fails. */
    public Future<?> write(Batch.Marker marker, int transactionVersion, List<Recipient> recipients) {
        ClusterImage image = metadata.image();
        ByteBuffer encoded = CoordinatorBatches.encode(marker);
        TransactionTerms terms = TransactionTerms.ofMarker(transactionVersion);
        ShardSplit<Append.Part, Recipient> split = new ShardSplit<>(bus);
        List<Future<?>> written = new ArrayList<>(1);
        for (Recipient recipient : recipients) {
            int index = recipient.partition();
            TopicImage topic = image.topics().get(recipient.topic());
            if (recipient.topic().equals(Topic.GROUP_METADATA_TOPIC_NAME)) {
                written.add(groups.end(index, endOfOffsets(marker)).onSuccess(recipient.onResult()::accept));
            } else if (topic == null || index < 0 || index >= topic.partitions().size()) {
                recipient.onResult().accept(Errors.UNKNOWN_TOPIC_OR_PARTITION);
            } else {
                PartitionKey key = PartitionKey.of(topic, index);
                split.add(key, new Append.Part(key, -1, copy(encoded), terms), recipient);
            }
        }
        if (!split.shards().isEmpty()) {
            written.add(split.ask(
                    parts -> new Append(Append.Origin.COORDINATOR, ACKS_ALL, SteadyClock.nowMs() + TIMEOUT_MS, parts),
                    Append.Reply::results,
                    (recipient, appended) -> recipient.onResult().accept(appended.error()),
                    (recipient, error) -> recipient.onResult().accept(error)));
        }
        return written.size() == 1 ? written.get(0) : Future.all(written);
    }

    private static OffsetRequest.EndTransaction endOfOffsets(Batch.Marker marker) {
        return new OffsetRequest.EndTransaction(
                marker.producerId(), marker.producerEpoch(), marker.coordinatorEpoch(), marker.committed());
    }

    /** Copies the batch, because the log writes the offset and leader epoch into it. */
    private static ByteBuffer copy(ByteBuffer batch) {
        return ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
    }
}
