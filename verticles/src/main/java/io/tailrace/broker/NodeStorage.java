// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.FoundStorage.State;
import io.tailrace.broker.backup.restore.RestoreNote;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.controller.CleanShutdown;
import io.tailrace.broker.controller.DirectoryList;
import io.tailrace.broker.controller.MetaProperties;
import io.tailrace.broker.controller.StorageStamp;
import io.tailrace.broker.quorum.Lineage;
import io.tailrace.broker.quorum.StoredLog;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.log.LogDirectories;
import io.tailrace.log.disk.RealDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The node's storage, opened before any component starts. The node owns the directories until the locks are closed. */
record NodeStorage(
        FoundStorage found,
        DirectoryLocks locks,
        List<MetaProperties> claimed,
        LogDirectories directories,
        DiskSpace space,
        List<MetadataRecord> restored) {

    private static final Logger LOG = LoggerFactory.getLogger(NodeStorage.class);

    private static final int MAX_NAMED = 20;

    /** @param joined the cluster that the other nodes belong to; empty if this node's data decides */
    static NodeStorage open(BrokerConfig config, FoundStorage found, Optional<Lineage> joined) throws Exception {
        List<Path> dirs = config.storage().dirs();
        DirectoryLocks locks = DirectoryLocks.take(dirs);
        DiskSpace space = new DiskSpace(config.storage(), config.node().shards());
        try {
            List<MetadataRecord> restored = RestoreNote.read(found.log().dir());
            List<MetaProperties> claimed = claim(config, found, joined);
            LogDirectories directories = LogDirectories.open(
                    space.guard(new RealDisk(space::seen)), dirs, config.node().shards());
            space.look();
            List<Path> foreign = directories.foreign();
            if (!foreign.isEmpty()) {
                LOG.warn(
                        "the node leaves {} directories in place that are not its logs: {}",
                        foreign.size(),
                        foreign.subList(0, Math.min(foreign.size(), MAX_NAMED)));
            }
            return new NodeStorage(found, locks, claimed, directories, space, restored);
        } catch (Exception refused) {
            space.close();
            locks.close();
            throw refused;
        }
    }

    private static List<MetaProperties> claim(BrokerConfig config, FoundStorage found, Optional<Lineage> joined)
            throws IOException {
        List<Path> dirs = config.storage().dirs();
        StoredLog log = found.log();
        if (found.mayLackRecords() || found.state() == State.LOST) {
            CleanShutdown.forget(log.dir());
        }
        Optional<String> clusterId = joined.or(found::lineage).map(Lineage::clusterId);
        if (clusterId.isEmpty() && !config.cluster().isClustered()) {
            LOG.info("there is no data in {}, so this node begins a new cluster", dirs);
        }
        List<MetaProperties> claimed =
                MetaProperties.claim(dirs, config.node().id(), clusterId.or(config.metadata()::clusterId));
        if (found.state() == State.LOST && config.cluster().isClustered()) {
            // The node has forgotten its votes, so it must not be the same voter.
            claimed = MetaProperties.renewFirst(dirs, claimed);
        }
        if (found.state() != State.FOUND) {
            Files.deleteIfExists(log.folder().resolve(StorageStamp.FILE));
            if (joined.isPresent() && joined.get().recoveries() > 0) {
                log.enter(joined.get());
            }
        }
        Files.deleteIfExists(log.dir().resolve(DirectoryList.BEGIN_EMPTY));
        return claimed;
    }

    /** Stamps the directories. Call this when the node has registered, and before it serves clients. Blocks. */
    void started(ClusterImage image) {
        if (found.lineage().isEmpty()) {
            reportEmptyPartitions(image);
        }
        try {
            stamp(1, List.of());
            for (Path dir : directories.directories()) {
                Files.deleteIfExists(dir.resolve(StorageCheck.USE_OLDER_COPY));
            }
            Files.deleteIfExists(found.log().dir().resolve(StorageCheck.USE_OLDER_COPY));
        } catch (IOException failure) {
            warnUnstamped(failure);
        }
    }

    /** Stamps the directories again. Call this only after {@link #started}, when the logs are closed. Blocks. */
    void stopped() {
        try {
            List<String> withoutLogs = new ArrayList<>();
            for (int i = 0; i < claimed.size() && claimed.size() > 1; i++) {
                Path dir = directories.directories().get(i);
                // The file shows that the disk is still mounted.
                if (Files.exists(dir.resolve(MetaProperties.FILE)) && !StorageCheck.hasLogs(List.of(dir))) {
                    withoutLogs.add(claimed.get(i).directoryId());
                }
            }
            stamp(2, withoutLogs);
        } catch (IOException failure) {
            warnUnstamped(failure);
        }
    }

    /** A full or failed disk must not keep the node from serving its other data. */
    private static void warnUnstamped(IOException failure) {
        LOG.warn(
                "{} was not updated, so an older copy of a directory may go unnoticed: {}",
                StorageStamp.FILE,
                failure.toString());
    }

    private void stamp(int step, List<String> withoutLogs) throws IOException {
        MetaProperties first = claimed.getFirst();
        StoredLog log = found.log();
        List<Path> stamped = new ArrayList<>(directories.directories());
        if (stamped.equals(List.of(log.dir())) && isStampCurrent(log.dir()) && isStampCurrent(log.folder())) {
            return; // there is no other directory to compare this one with, so the syncs are saved
        }
        stamped.add(log.folder());
        new StorageStamp(
                        first.clusterId(),
                        first.nodeId(),
                        found.voterId().orElse(first.directoryId()),
                        log.dir(),
                        found.generation() + step,
                        found.mayLackRecords() ? 0 : found.minGeneration(),
                        withoutLogs)
                .writeTo(stamped);
    }

    private boolean isStampCurrent(Path dir) throws IOException {
        return StorageStamp.read(dir)
                .filter(it -> it.metadataDir().equals(found.log().dir())
                        && it.generation() >= found.generation()
                        && it.withoutLogs().isEmpty())
                .isPresent();
    }

    /** A node without data that takes the id of an earlier one cannot copy the partitions that only that node had. */
    private void reportEmptyPartitions(ClusterImage image) {
        List<Integer> self = List.of(claimed.getFirst().nodeId());
        List<String> empty = image.topics().values().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .filter(it -> it.replicas().equals(self) && it.leaderEpoch() > 0)
                        .map(it -> topic.name() + "-" + it.index()))
                .sorted()
                .toList();
        if (!empty.isEmpty()) {
            LOG.warn(
                    "this node has started without data, and had the only replica of {} partitions, which are empty now: {}."
                            + " If its disk is not mounted, stop the node and mount it",
                    empty.size(),
                    empty.subList(0, Math.min(empty.size(), MAX_NAMED)));
        }
    }
}
