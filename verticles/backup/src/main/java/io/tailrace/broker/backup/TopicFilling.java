// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.BackupCall.FillPartitions;
import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.MissingRange;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.cluster.bus.AlignMirrored;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.MirrorChange;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.BackupProtocol;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the records of restored topics from the store into their logs. The controller's node asks the leaders until all partitions are
 * complete, and then opens the topic for producers. Each step can be repeated. Blocks.
 */
record TopicFilling(BackupDependencies services, FolderCache folders, Deadlines deadlines) {

    private static final Logger LOG = LoggerFactory.getLogger(TopicFilling.class);

    /**
     * The timeout for a leader to fill its partitions. It is practically unlimited, because the call also ends if the
     * leader is fenced.
     */
    private static final long FILL_TIMEOUT_MS = TimeUnit.DAYS.toMillis(1);

    private static final long APPEND_TIMEOUT_MS = 30_000;
    private static final long SPACE_CHECK_MS = 1_000;
    private static final long MAX_SPACE_WAIT_MS = 300_000;
    private static final short ACKS_ALL = -1;

    /** Finishes the restore of a topic, or throws. Runs on the controller's node. */
    void complete(TopicImage topic, BackupNodes nodes) throws IOException {
        Map<Integer, FillPartitions> calls = new TreeMap<>();
        for (PartitionImage partition : topic.partitions()) {
            if (partition.leader() == PartitionImage.NO_LEADER) {
                throw new IOException("partition " + partition.index() + " has no leader");
            }
            calls.computeIfAbsent(partition.leader(), node -> new FillPartitions(topic.id(), new ArrayList<>()))
                    .partitions()
                    .add(partition.index());
        }
        raiseEpochs(topic);
        int lastEpoch = nodes.askOrThrow(calls, FILL_TIMEOUT_MS).values().stream()
                .mapToInt(response -> ((BackupCall.Filled) response).lastEpoch())
                .max()
                .orElse(0);
        var done = new MirrorChange.SwitchedTopic(topic.id(), 0, lastEpoch);
        services.submit(new ControllerRequest.ChangeMirror(new MirrorChange.Switch(List.of(done))), deadlines);
    }

    /**
     * Raises the restored topic's leader epochs to those in the backup, because followers reject batches with a higher
     * epoch than their partition's.
     */
    private void raiseEpochs(TopicImage topic) throws IOException {
        TopicSource source = TopicSource.of(topic).orElseThrow();
        TopicImage old = folders.any(source.folder())
                .read(source.point())
                .image()
                .topic(source.topicId())
                .orElseThrow();
        List<ControllerRequest.EpochFloor> floors = old.partitions().stream()
                .filter(it ->
                        it.leaderEpoch() > topic.partitions().get(it.index()).leaderEpoch())
                .map(it -> new ControllerRequest.EpochFloor(topic.id(), it.index(), it.leaderEpoch()))
                .toList();
        if (!floors.isEmpty()) {
            services.submit(new ControllerRequest.RaiseEpochs(floors, -1), deadlines);
        }
    }

    /** Appends the records that this node's logs lack. Runs on a leader. */
    BackupCall fill(FillPartitions request) throws IOException {
        Optional<TopicImage> topic = services.metadata().image().topic(request.topicId());
        TopicSource source =
                topic.flatMap(TopicSource::of).orElseThrow(() -> new IOException("it does not know the topic yet"));
        BackupFolder folder = folders.any(source.folder());
        Catalog catalog = folder.read(source.point());
        TopicImage old = catalog.image().topic(source.topicId()).orElseThrow();
        int lastEpoch = 0;
        for (int index : request.partitions()) {
            PartitionCopy copy = catalog.copies().get(PartitionKey.of(old, index));
            if (copy != null) {
                int leaderEpoch = topic.get().partitions().get(index).leaderEpoch();
                fill(PartitionKey.of(topic.get(), index), leaderEpoch, folder, copy, source.skipsDamage());
                lastEpoch = Math.max(
                        lastEpoch,
                        Math.max(copy.lastEpoch(), old.partitions().get(index).leaderEpoch()));
            }
        }
        return new BackupCall.Filled(lastEpoch);
    }

    private void fill(
            PartitionKey partition, int leaderEpoch, BackupFolder folder, PartitionCopy copy, boolean skipsDamage)
            throws IOException {
        long present = align(partition, leaderEpoch, -1);
        MissingRange.Handler missing = range -> {
            String message = partition.topicPartition() + ": " + range;
            if (!skipsDamage) {
                throw new DamagedObjectException(BackupProtocol.DAMAGED + message, null);
            }
            LOG.warn("the restore skips records of {}", message);
        };
        RestoredBatches.read(folder, copy, List.of(), missing, batches -> {
            if (present == 0 && batches.getLong(0) <= copy.start()) {
                align(partition, leaderEpoch, batches.getLong(0));
            }
            RecordBatchView batch = new RecordBatchView().over(batches);
            while (batch.next()) {
                if (batch.baseOffset() >= present) {
                    boolean hasDeletedRecords = batch.baseOffset() < copy.start();
                    append(partition, leaderEpoch, batches.position(batch.position()));
                    if (hasDeletedRecords) {
                        // Advance the log start now, so that tiered storage does not upload records that were already
                        // deleted.
                        align(partition, leaderEpoch, copy.start());
                    }
                    break;
                }
            }
        });
        long end = align(partition, leaderEpoch, copy.start());
        // Check that the high watermark has reached the end. An earlier attempt may have appended records that the
        // followers lack.
        var committed =
                new ListOffsets(Isolation.READ_UNCOMMITTED, List.of(new ListOffsets.Part(partition, leaderEpoch, -1)));
        if (ask(partition, committed).results().getFirst().offset() != end) {
            throw new IOException(partition.topicPartition() + " is not replicated yet");
        }
    }

    /** Advances the log start offset, and returns the log end offset. */
    private long align(PartitionKey partition, int leaderEpoch, long start) throws IOException {
        AlignMirrored.Result result = ask(
                        partition,
                        new AlignMirrored(List.of(new AlignMirrored.Part(partition, leaderEpoch, start, null))))
                .results()
                .getFirst();
        require(partition, result.error());
        return result.endOffset();
    }

    /**
     * Appends batches to the partition. If a tiered topic gets a storage error, it waits for uploads to free disk space
     * and retries. Failing instead would restart the restore, which downloads everything again.
     */
    private void append(PartitionKey partition, int leaderEpoch, ByteBuffer batches) throws IOException {
        boolean isTiered = services.metadata()
                .image()
                .topic(partition.topicId())
                .filter(RemoteImage::isTiered)
                .isPresent();
        for (long waitedMs = 0; ; waitedMs += SPACE_CHECK_MS) {
            Append append = new Append(
                    Append.Origin.MIRROR,
                    ACKS_ALL,
                    SteadyClock.nowMs() + APPEND_TIMEOUT_MS,
                    List.of(new Append.Part(partition, leaderEpoch, batches.slice())));
            Errors error = ask(partition, append).results().getFirst().error();
            if (error != Errors.KAFKA_STORAGE_ERROR || !isTiered || waitedMs >= MAX_SPACE_WAIT_MS) {
                require(partition, error);
                return;
            }
            deadlines.pause(SPACE_CHECK_MS);
        }
    }

    private <R> R ask(PartitionKey partition, LogRequest<R> request) throws IOException {
        Future<R> reply = services.bus().ask(services.bus().shardOf(partition), request);
        return deadlines.await(reply.toCompletionStage(), 2 * APPEND_TIMEOUT_MS, "the log");
    }

    private static void require(PartitionKey partition, Errors error) throws IOException {
        if (error != Errors.NONE) {
            throw new IOException(partition.topicPartition() + " cannot be written: " + error);
        }
    }
}
