// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.restore;

import static java.util.Objects.requireNonNull;

import io.tailrace.broker.backup.format.MissingRange;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.broker.controller.CleanShutdown;
import io.tailrace.broker.controller.MetaProperties;
import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.config.TopicConfigs;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.log.LogDirectories;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.disk.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Restores one node: writes its replicas and the new cluster's metadata into empty directories. The node must not be running. */
public final class NodeRestore {

    /** The number of partitions that are read in parallel. */
    private static final int THREADS = 8;

    /** @param bytes the size of these partitions in the catalog, including records that are missing */
    public record Totals(int partitions, long bytes, int abortedTransactions, Findings findings) {}

    /** @param layers the settings that topics inherit on this node */
    public record Destination(int nodeId, List<Path> logDirs, Path metadataDir, ConfigLayers layers) {}

    private interface PartitionWork {
        /** Restores one partition. Returns the number of open transactions that were aborted. */
        int restore(PartitionKey partition, PartitionCopy copy) throws IOException;
    }

    private interface ThreadWork {
        void run(int number) throws IOException;
    }

    private final Queue<Map.Entry<PartitionKey, PartitionCopy>> waiting;
    private final int partitions;
    private final Findings findings;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicInteger aborted = new AtomicInteger();

    private NodeRestore(RestorePoint point, Predicate<PartitionKey> wanted) {
        this.waiting = point.catalog().copies().entrySet().stream()
                .filter(it -> wanted.test(it.getKey()))
                .sorted(Comparator.comparingLong(it -> -it.getValue().bytes()))
                .collect(Collectors.toCollection(ConcurrentLinkedQueue::new));
        this.partitions = waiting.size();
        this.findings = new Findings(point);
    }

    /**
     * Reads, decrypts and checks the records of these partitions, and writes nothing. Damage does not stop it; the
     * result lists all of it.
     */
    public static Totals verify(RestorePoint point, Predicate<PartitionKey> wanted) throws IOException {
        NodeRestore restore = new NodeRestore(point, wanted);
        return restore.inParallel(number -> restore.drain((partition, copy) -> RestoredBatches.read(
                point.folder(),
                copy,
                List.of(),
                restore.findings.recording(partition),
                restore.findings.watching(partition, batches -> {}))));
    }

    /**
     * @param cluster from {@link RestoredCluster}; the node must be one of its nodes
     * @throws DamagedObjectException at the first damage, unless the restore is partial
     */
    public static Totals restore(RestorePoint point, ClusterImage cluster, Destination to, RestoreOptions options)
            throws IOException {
        for (Path dir : Stream.concat(to.logDirs().stream(), Stream.of(to.metadataDir()))
                .toList()) {
            requireEmpty(dir);
        }
        Predicate<PartitionKey> isReplica = key -> cluster.partition(key.topic(), key.partition())
                .filter(it -> it.replicas().contains(to.nodeId()))
                .isPresent();
        List<String> skipped = point.catalog().missing(isReplica);
        if (!skipped.isEmpty() && !options.partial()) {
            throw new IOException(skipped.getFirst() + ". Restore all other records with --partial");
        }
        NodeRestore restore = new NodeRestore(point, isReplica);
        if (RestoreOptions.tieredTopics(point.catalog().image()).stream()
                .anyMatch(topic -> cluster.topic(topic.id()).isPresent())) {
            restore.requireSpace(to.logDirs());
        }
        RestoreNote.begin(to.metadataDir());
        List<MetaProperties> claimed =
                MetaProperties.claim(to.logDirs(), to.nodeId(), Optional.of(cluster.clusterId()));
        LogDirectories directories = LogDirectories.open(new RealDisk(), to.logDirs());
        Totals totals = restore.inParallel(number -> {
            try (LogWriter writer = new LogWriter(directories, number)) {
                restore.drain((partition, copy) -> {
                    Map<String, String> own = cluster.configs(ConfigTarget.topic(partition.topic()));
                    List<SimpleRecord> additions = RestoreAdditions.of(point, partition, copy, options);
                    MissingRange.Handler missing =
                            options.partial() ? restore.findings.recording(partition) : MissingRange.Handler.FAIL;
                    return writer.write(
                            partition,
                            copy,
                            TopicConfigs.logConfig(to.layers(), own),
                            sink -> RestoredBatches.read(
                                    point.folder(),
                                    copy,
                                    additions,
                                    missing,
                                    restore.findings.watching(partition, sink)));
                });
            }
        });
        CleanShutdown.leave(
                to.metadataDir(),
                requireNonNull(cluster.brokers().get(to.nodeId())).epoch(),
                claimed.stream().map(MetaProperties::directoryId).toList());
        RestoreNote.finish(to.metadataDir(), cluster);
        return totals;
    }

    private void requireSpace(List<Path> logDirs) throws IOException {
        Set<FileStore> volumes = new HashSet<>();
        long usable = 0;
        for (Path dir : logDirs) {
            FileStore volume = Files.getFileStore(Files.createDirectories(dir));
            usable += volumes.add(volume) ? volume.getUsableSpace() : 0;
        }
        long needed = waiting.stream().mapToLong(it -> it.getValue().bytes()).sum();
        if (needed > usable) {
            throw new IOException("this node's replicas have " + needed + " bytes, and its disks have room for "
                    + usable + ". Restore all nodes with --skip-tiered, and the tiered topics once the cluster runs");
        }
    }

    private static void requireEmpty(Path dir) throws IOException {
        if (!Files.exists(dir)) {
            return;
        }
        try (Stream<Path> files = Files.list(dir)) {
            if (files.map(file -> String.valueOf(file.getFileName()))
                    .anyMatch(name -> !name.startsWith(".") && !name.equals("lost+found"))) {
                throw new IOException(
                        dir + " is not empty, and a restore overwrites nothing. Stop the node and move the"
                                + " directory away, or set log.dirs to another one");
            }
        }
    }

    private void drain(PartitionWork work) throws IOException {
        for (var next = waiting.poll(); next != null; next = waiting.poll()) {
            try {
                aborted.addAndGet(work.restore(next.getKey(), next.getValue()));
                bytes.addAndGet(next.getValue().bytes());
            } catch (IOException | StorageException failed) {
                waiting.clear();
                String message = next.getKey().topicPartition() + ": " + Deadlines.reason(failed);
                throw failed instanceof DamagedObjectException
                        ? new DamagedObjectException(message, failed)
                        : new IOException(message, failed);
            }
        }
    }

    private Totals inParallel(ThreadWork work) throws IOException {
        List<CompletableFuture<Void>> threads = new ArrayList<>();
        try (ExecutorService pool = Executors.newFixedThreadPool(THREADS)) {
            for (int i = 0; i < Math.min(THREADS, partitions); i++) {
                int number = i;
                threads.add(CompletableFuture.runAsync(
                        () -> {
                            try {
                                work.run(number);
                            } catch (IOException failed) {
                                throw new UncheckedIOException(failed);
                            }
                        },
                        pool));
            }
        }
        try {
            threads.forEach(CompletableFuture::join);
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof UncheckedIOException io) {
                throw requireNonNull(io.getCause());
            }
            throw failed;
        }
        return new Totals(partitions, bytes.get(), aborted.get(), findings);
    }
}
