// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static io.tailrace.broker.controller.DirectoryList.BEGIN_EMPTY;

import io.tailrace.broker.FoundStorage.State;
import io.tailrace.broker.backup.restore.RestoreNote;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.controller.DirectoryList;
import io.tailrace.broker.controller.MetaProperties;
import io.tailrace.broker.controller.StorageStamp;
import io.tailrace.broker.quorum.Lineage;
import io.tailrace.broker.quorum.QuorumConfig.Voter;
import io.tailrace.broker.quorum.StoredLog;
import io.tailrace.log.recovery.PartitionMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Compares a node's configuration with what its directories know, before the node contacts others. It only reads.
 *
 * <p>It passes if only one reading is possible, as when the metadata log is in another of the node's directories. Otherwise it
 * throws, with the cause and the remedy. A missing directory has two readings: its disk is not mounted, or is lost. Only an
 * operator can tell which, and confirms a loss with a file.
 */
public final class StorageCheck {

    /** The name of the file by which an operator accepts an older copy of a directory. */
    static final String USE_OLDER_COPY = "use-older-copy";

    private static final String UNCERTAIN_ORDER =
            " The node began a new metadata log between these two, so either may be"
                    + " the older one. If in doubt, empty all directories of a cluster's node: it then copies its replicas.";

    private static final Pattern PARTITION = Pattern.compile(".+-(0|[1-9]\\d*)");

    private final BrokerConfig config;
    private final List<Path> dirs;
    private final DirectoryList known;

    /** The log directories that have been claimed. */
    private final Map<Path, MetaProperties> claimed = new LinkedHashMap<>();

    /** The stamps of the log directories and, once it is found, of the metadata log's folder. */
    private final Map<Path, StorageStamp> stamps = new LinkedHashMap<>();

    private final boolean isLossConfirmed;
    private boolean mayLackRecords;

    private StorageCheck(BrokerConfig config) throws IOException {
        this.config = config;
        this.dirs = config.storage().dirs();
        this.known = DirectoryList.read(dirs);
        List<Optional<MetaProperties>> found =
                MetaProperties.verify(dirs, config.node().id(), Optional.empty());
        for (int i = 0; i < dirs.size(); i++) {
            Path dir = dirs.get(i);
            found.get(i).ifPresent(it -> claimed.put(dir, it));
            StorageStamp.read(dir).ifPresent(it -> stamps.put(dir, it));
        }
        this.isLossConfirmed = places().anyMatch(dir -> Files.exists(dir.resolve(BEGIN_EMPTY)));
    }

    /** @throws IOException if the node must not start; the message is for the operator */
    public static FoundStorage run(BrokerConfig config) throws IOException {
        StorageCheck check = new StorageCheck(config);
        FoundStorage found = check.run();
        if (found.state() == State.FOUND && found.lineage().isPresent()) {
            check.checkVoters(found.log(), found.lineage().get());
        }
        return found;
    }

    /** Like {@link #run(BrokerConfig)}, but accepts a voter that cannot reach the others. */
    static FoundStorage ofDirectories(BrokerConfig config) throws IOException {
        return new StorageCheck(config).run();
    }

    private FoundStorage run() throws IOException {
        Optional<StoredLog> found = findLog();
        StoredLog log = found.orElse(new StoredLog(config.metadata().dir()));
        Optional<StorageStamp> ofLog = found.isPresent() ? StorageStamp.read(log.folder()) : Optional.empty();
        ofLog.ifPresent(it -> stamps.put(log.folder(), it));
        checkOlderCopies(log);
        checkLeftOut();
        checkDuplicates();
        State state = found.isEmpty() ? withoutLog() : log.exists() ? State.FOUND : State.NEW;
        Optional<String> clusterId = clusterId().or(() -> ofLog.map(StorageStamp::clusterId));
        Optional<Lineage> lineage =
                clusterId.isPresent() ? Optional.of(log.lineage(clusterId.get())) : Optional.empty();
        Optional<String> voterId = ofLog.map(StorageStamp::voterId);
        if (state == State.FOUND) {
            checkLogDirsExist(log);
        }
        if (stamps.isEmpty() && lineage.isPresent()) {
            voterId = state == State.FOUND ? ownVoterId(log, lineage.get()) : voterId;
        }
        return new FoundStorage(
                log,
                state,
                lineage,
                voterId,
                newest().map(StorageStamp::generation).orElse(0L),
                minGeneration(),
                mayLackRecords);
    }

    /** Returns the configured directories, that of the metadata log first. */
    private Stream<Path> places() {
        return Stream.concat(Stream.of(config.metadata().dir()), dirs.stream()).distinct();
    }

    private Optional<String> clusterId() {
        return claimed.values().stream().map(MetaProperties::clusterId).findFirst();
    }

    private Optional<StorageStamp> newest() {
        return stamps.values().stream().max(Comparator.comparingLong(StorageStamp::generation));
    }

    private long minGeneration() {
        return stamps.values().stream()
                .mapToLong(StorageStamp::minGeneration)
                .max()
                .orElse(0);
    }

    /** Returns the log that was used last. Among equal ones the configured one counts, as it does without stamps. */
    private Optional<StoredLog> findLog() throws IOException {
        List<StoredLog> logs = logsIn(places().toList());
        // A copy of the node's directories must not open the log of the original.
        boolean isInPlace = claimed.entrySet().stream().anyMatch(it -> it.getKey()
                .toString()
                .equals(known.byId().get(it.getValue().directoryId())));
        Optional<Path> last = newest().map(StorageStamp::metadataDir).filter(dir -> places().noneMatch(dir::equals));
        if (isInPlace
                && last.isPresent()
                && otherOwner(new StoredLog(last.get())).isEmpty()) {
            logs.addAll(logsIn(List.of(last.get())));
        }
        List<StoredLog> latest = new ArrayList<>();
        long highest = 0;
        for (StoredLog log : logs) {
            long generation = StorageStamp.read(log.folder())
                    .map(StorageStamp::generation)
                    .orElse(0L);
            if (generation > highest) {
                latest.clear();
                highest = generation;
            }
            if (generation == highest) {
                latest.add(log);
            }
        }
        if (latest.size() > 1
                && !latest.getFirst().dir().equals(config.metadata().dir())) {
            throw new IOException(
                    "This node has a metadata log in " + latest.get(0).dir() + " and another in "
                            + latest.get(1).dir() + ". Set metadata.log.dir to the directory with the right one.");
        }
        return latest.stream().findFirst();
    }

    private List<StoredLog> logsIn(List<Path> places) throws IOException {
        List<StoredLog> logs = new ArrayList<>();
        for (Path dir : places) {
            StoredLog log = new StoredLog(dir);
            if (log.exists() || RestoreNote.exists(dir)) {
                checkOwner(log);
                logs.add(log);
            }
        }
        return logs;
    }

    private Optional<StorageStamp> otherOwner(StoredLog log) throws IOException {
        return StorageStamp.read(log.folder())
                .filter(it -> it.nodeId() != config.node().id()
                        || !it.clusterId().equals(clusterId().orElse(it.clusterId())));
    }

    private void checkOwner(StoredLog log) throws IOException {
        Optional<StorageStamp> other = otherOwner(log);
        if (other.isPresent()) {
            throw new IOException("The metadata log in " + log.dir() + " belongs to node "
                    + other.get().nodeId() + " of cluster " + other.get().clusterId() + ", not to node "
                    + config.node().id()
                    + clusterId().map(id -> " of cluster " + id).orElse("")
                    + ". Set metadata.log.dir to this node's metadata log.");
        }
    }

    /** Decides whether a new metadata log may begin. */
    private State withoutLog() throws IOException {
        Path configured = config.metadata().dir();
        boolean isSingle = !config.cluster().isClustered();
        if (stamps.isEmpty() && !hasLogs(dirs)) {
            if (isSingle && config.cluster().beginNodes() < 0) {
                throw new IOException("log.dirs: there is no data in " + dirs
                        + ", and cluster.begin.nodes=-1 forbids beginning a cluster. Is the disk mounted?"
                        + " To begin an empty cluster, remove that key.");
            }
            return State.NEW;
        }
        // Earlier releases did not record the place. A member of a cluster can copy the log from the others.
        if (!isLossConfirmed && (isSingle || !stamps.isEmpty())) {
            throw new IOException("This node has data, but there is no metadata log in " + configured
                    + newest().map(it -> " (it was in " + it.metadataDir() + ")")
                            .orElse("")
                    + ". Mount its disk, or set metadata.log.dir to the directory that has __cluster_metadata."
                    + " If it is lost for good, make an empty file " + configured.resolve(BEGIN_EMPTY)
                    + (isSingle
                            ? ": the node then begins without topics and users. A backup can restore them instead."
                            : ": the node then copies the log from the others."));
        }
        return State.LOST;
    }

    private void checkLogDirsExist(StoredLog log) throws IOException {
        if (claimed.isEmpty() && !isLossConfirmed) {
            throw new IOException("log.dirs: there is no " + MetaProperties.FILE + " in " + dirs
                    + ", but this node has a metadata log in " + log.dir()
                    + ". Is the disk mounted? If the data is lost for good, make an empty file "
                    + dirs.getFirst().resolve(BEGIN_EMPTY) + ": the node's partitions then begin empty.");
        }
    }

    private void checkOlderCopies(StoredLog log) throws IOException {
        List<Path> current =
                stamps.keySet().stream().filter(dir -> !isOlder(dir)).toList();
        Map<String, String> inUse = DirectoryList.read(current).byId();
        for (Path stamped : stamps.keySet()) {
            MetaProperties identity = claimed.get(stamped);
            // A directory that was emptied and left out has missed nothing.
            if (!isOlder(stamped)
                    || (identity != null && !inUse.containsKey(identity.directoryId()) && !hasLogs(List.of(stamped)))) {
                continue;
            }
            Path dir = identity == null ? log.dir() : stamped;
            if (!Files.exists(dir.resolve(USE_OLDER_COPY))) {
                throw new IOException(stamped + " is older than " + current.getFirst()
                        + ": the node has run without it since. Put the current directory back. To go on with this one,"
                        + " and lose what it lacks, make an empty file " + dir.resolve(USE_OLDER_COPY) + "."
                        + (isFromOneLife(stamped, current.getFirst()) ? "" : UNCERTAIN_ORDER));
            }
            mayLackRecords = true;
        }
    }

    /** An emptied node counts its generations anew, and gets a new voter id. */
    private boolean isFromOneLife(Path one, Path other) {
        return Stream.of(one, other)
                        .map(stamps::get)
                        .filter(Objects::nonNull)
                        .map(StorageStamp::voterId)
                        .distinct()
                        .count()
                == 1;
    }

    private boolean isOlder(Path dir) {
        StorageStamp stamp = stamps.get(dir);
        return stamp != null && stamp.generation() < minGeneration();
    }

    /** A directory may be left out once its partitions have moved to others. */
    private void checkLeftOut() throws IOException {
        Map<String, String> missing = new LinkedHashMap<>(known.byId());
        claimed.values().forEach(it -> missing.remove(it.directoryId()));
        newest().ifPresent(it -> it.withoutLogs().forEach(missing::remove));
        for (Map.Entry<String, String> entry : missing.entrySet()) {
            List<Path> place = List.of(Path.of(entry.getValue()));
            boolean isThere = !entry.getValue().isEmpty()
                    && MetaProperties.find(place)
                            .filter(it -> it.directoryId().equals(entry.getKey()))
                            .isPresent();
            if (isThere && !hasLogs(place)) {
                continue;
            }
            if (!isLossConfirmed) {
                throw new IOException("log.dirs: this node had data in "
                        + (entry.getValue().isEmpty() ? "directory " + entry.getKey() : entry.getValue())
                        + ", which is not among " + dirs
                        + ". Add it to log.dirs again. If its data is lost for good, make an empty file "
                        + dirs.getFirst().resolve(BEGIN_EMPTY) + ": its partitions then begin empty on this node.");
            }
            mayLackRecords = true;
        }
    }

    private void checkDuplicates() throws IOException {
        if (dirs.size() == 1) {
            return;
        }
        Map<String, Path> byName = new HashMap<>();
        for (Path dir : dirs) {
            for (Path log : namedLikeLogs(dir)) {
                Path other = byName.putIfAbsent(String.valueOf(log.getFileName()), log);
                if (other != null && isLog(other) && isLog(log)) {
                    throw new IOException("log.dirs: one partition has two logs, " + other + " and " + log
                            + ". Move the wrong one out of log.dirs; kafka-dump-log.sh shows their records.");
                }
            }
        }
    }

    /** Without its cluster port, a voter among several would wait for the others forever. */
    private void checkVoters(StoredLog log, Lineage lineage) throws IOException {
        if (config.cluster().isClustered()) {
            return;
        }
        int self = config.node().id();
        List<Voter> applied = log.appliedVoters(lineage);
        if (!applied.isEmpty() && applied.stream().allMatch(it -> it.nodeId() == self)) {
            return;
        }
        List<Integer> voters = log.voters(lineage).stream().map(Voter::nodeId).toList();
        // A recovered node without entries is to join another survivor.
        if (voters.isEmpty() ? lineage.recoveries() > 0 : !voters.equals(List.of(self))) {
            throw new IOException(
                    "The data in " + log.dir() + " belongs to a cluster"
                            + (voters.isEmpty() ? "" : " whose voters are the nodes " + voters)
                            + ", but this node has no cluster.listener. Set it, and"
                            + " controller.quorum.bootstrap.servers. If the other nodes are lost for good, run: tailrace recover");
        }
    }

    /** Earlier releases wrote no stamp, and voted with the id of the directory that was the first then. */
    private Optional<String> ownVoterId(StoredLog log, Lineage lineage) throws IOException {
        return dirs.size() == 1
                ? Optional.empty()
                : log.appliedVoters(lineage).stream()
                        .map(Voter::directoryId)
                        .filter(id -> claimed.values().stream()
                                .anyMatch(it -> it.directoryId().equals(id)))
                        .findFirst();
    }

    /** Returns true if any of the directories has the log of a partition. */
    static boolean hasLogs(List<Path> dirs) throws IOException {
        for (Path dir : dirs) {
            if (namedLikeLogs(dir).stream().anyMatch(StorageCheck::isLog)) {
                return true;
            }
        }
        return false;
    }

    private static List<Path> namedLikeLogs(Path dir) throws IOException {
        if (!Files.isDirectory(dir)) {
            return List.of();
        }
        try (Stream<Path> children = Files.list(dir)) {
            return children.filter(it ->
                            PARTITION.matcher(String.valueOf(it.getFileName())).matches())
                    .toList();
        }
    }

    private static boolean isLog(Path dir) {
        return Files.exists(dir.resolve(PartitionMetadata.FILE));
    }
}
