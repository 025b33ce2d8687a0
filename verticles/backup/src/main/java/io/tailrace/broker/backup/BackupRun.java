// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static java.util.Objects.requireNonNull;

import io.tailrace.broker.backup.BackupCall.Reached;
import io.tailrace.broker.backup.BackupCall.UploadRanges;
import io.tailrace.broker.backup.BackupCall.Uploaded;
import io.tailrace.broker.backup.BackupCall.Wanted;
import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.Extent;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.backup.store.Deadlines;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.LogConfig;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/**
 * The backup while one node is the controller: continues the newest catalog of the store, and writes a point in each round.
 *
 * <p>Two runs may overlap. They write different names, and each catalog is complete by itself. Within a run, an object that has left the
 * catalog never returns to it; {@link FolderSweep} relies on that. Blocks; one thread.
 */
final class BackupRun {

    /** Each upload call ends after this time, so that a long copy saves its progress. */
    private static final long UPLOAD_BUDGET_MS = 10_000;

    private static final long REWRITE_BUDGET_MS = 1_000;

    /** Time for the object that is under way when the budget ends, on a slow link. A store that hangs fails much sooner. */
    private static final long UPLOAD_TIMEOUT_MS = 1_200_000;

    private static final long FIRST_COPY_MS = 3_600_000;

    /**
     * @param settings adds the node's defaults to those of a topic
     * @param slackBytes see {@link Rewrite#due}
     */
    record Surroundings(
            BackupNodes nodes,
            Function<Map<String, String>, LogConfig> settings,
            LongSupplier clock,
            long slackBytes) {}

    private final BackupFolder folder;
    private final Surroundings around;
    private final PointWriter points;
    private final Map<PartitionKey, PartitionCopy> copies;
    private final Map<PartitionKey, Rewrite> rewrites = new HashMap<>();
    private final Map<Map<String, String>, LogConfig> settings = new HashMap<>();

    private long lastTimeMs;

    /** Reads the newest catalog. */
    BackupRun(BackupFolder folder, Surroundings around, long id) throws IOException {
        this.folder = folder;
        this.around = around;
        List<PointName> known = folder.points();
        Catalog newest = known.isEmpty() ? Catalog.EMPTY : folder.read(known.getLast());
        this.points = new PointWriter(folder, id, newest);
        this.copies = new HashMap<>(newest.copies());
        this.lastTimeMs = known.isEmpty() ? 0 : known.getLast().timeMs();
    }

    /** The last catalog that was written or read. */
    Catalog catalog() {
        return points.newest();
    }

    private long nextTimeMs() {
        lastTimeMs = Math.max(lastTimeMs + 1, around.clock().getAsLong());
        return lastTimeMs;
    }

    /**
     * Uploads what the store lacks of a cut, and writes the catalog.
     *
     * @return why the catalog is not a complete point; empty if it is
     */
    Optional<String> round(ClusterCut cut) throws IOException {
        long timeMs = nextTimeMs();
        settings.clear();
        copies.keySet()
                .removeIf(key ->
                        !cut.bounds().containsKey(key) && !cut.leaderless().contains(key));
        rewrites.keySet().retainAll(cut.bounds().keySet());
        List<Wanted> missing = new ArrayList<>();
        cut.bounds().forEach((key, bounds) -> missing(key, bounds, cut, timeMs).ifPresent(missing::add));

        List<String> obstacles = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        Map<PartitionKey, Reached> results = upload(missing, cut, timeMs, UPLOAD_BUDGET_MS, failures);
        for (Wanted range : missing) {
            Reached reached = results.get(range.partition());
            (reached == null ? Optional.of(unfinished(range)) : takeIn(range, reached, cut)).ifPresent(obstacles::add);
        }
        if (!failures.isEmpty() && results.isEmpty()) {
            throw new IOException(failures.getFirst());
        }
        if (catalog().lastPointMs() == 0) { // a first point has everything
            cut.leaderless().forEach(key -> obstacles.add(key.topicPartition() + " has no leader"));
        }
        if (obstacles.isEmpty()) {
            takeInRewrites();
        }
        long settledMs =
                rewrites.values().stream().mapToLong(Rewrite::begunMs).min().orElse(timeMs);
        long lastPointMs = obstacles.isEmpty() ? timeMs : catalog().lastPointMs();
        points.write(
                new Catalog(cut.image(), copies, lastPointMs, settledMs, lagging(cut, obstacles.isEmpty())), timeMs);
        if (!obstacles.isEmpty() && !failures.isEmpty()) {
            throw new IOException(failures.getFirst());
        }
        return obstacles.stream().findFirst();
    }

    /** Only in a complete round: a rewrite lacks the records that compaction has replaced by newer ones, and a lagging copy would never get those. */
    private void takeInRewrites() {
        rewrites.forEach((key, rewrite) -> {
            if (rewrite.isDone()) {
                copies.computeIfPresent(key, (same, copy) -> rewrite.finished(copy));
            }
        });
        rewrites.values().removeIf(Rewrite::isDone);
    }

    /** A partition lags until a complete point has it with a leader again. */
    private Map<PartitionKey, Long> lagging(ClusterCut cut, boolean isComplete) {
        return isComplete
                ? cut.leaderless().stream().collect(Collectors.toMap(key -> key, this::lastCurrentMs))
                : catalog().lagging();
    }

    /** The time of the last point that had all records of a partition. */
    private long lastCurrentMs(PartitionKey key) {
        return catalog().lagging().getOrDefault(key, catalog().lastPointMs());
    }

    private Optional<Wanted> missing(PartitionKey key, ClusterCut.Bounds bounds, ClusterCut cut, long timeMs) {
        PartitionCopy copy = copies.get(key);
        if (copy == null && bounds.end() == 0) {
            return Optional.empty();
        }
        if (copy == null
                || copy.end() < bounds.start()
                || copy.end() > bounds.end()
                || (copy.start() > bounds.start() && copy.extents().isEmpty())) {
            copy = restart(key, Math.min(bounds.start(), bounds.end()), timeMs);
        }
        copy = copy.startingAt(Math.min(bounds.start(), copy.end()));
        copies.put(key, copy);
        boolean isUnchecked =
                copy.checkedEpoch() != bounds.leaderEpoch() && !copy.extents().isEmpty();
        if (copy.end() == bounds.end() && !isUnchecked) {
            return Optional.empty();
        }
        int lastEpoch = copy.extents().isEmpty() ? -1 : copy.lastEpoch();
        return Optional.of(
                new Wanted(key, bounds.leaderEpoch(), copy.end(), lastEpoch, bounds.end(), lifetime(key, cut)));
    }

    private PartitionCopy restart(PartitionKey key, long start, long timeMs) {
        PartitionCopy empty = PartitionCopy.empty(key, start, timeMs);
        copies.put(key, empty);
        rewrites.remove(key);
        return empty;
    }

    /** Returns why the partition's copy is not that of the cut. */
    private Optional<String> takeIn(Wanted range, Reached reached, ClusterCut cut) {
        PartitionKey key = range.partition();
        PartitionCopy copy = requireNonNull(copies.get(key));
        if (reached.error() == Errors.OFFSET_OUT_OF_RANGE
                || (reached.compactedAt() >= 0 && mayLackTombstones(key, copy, settings(key, cut)))) {
            restart(key, copy.start(), nextTimeMs());
            return Optional.of(key.topicPartition() + " has changed before the end of its copy, and is copied again");
        }
        if (reached.error() == Errors.NONE || !reached.extents().isEmpty()) {
            copy = copy.continued(reached.extents(), reached.lastEpoch(), range.leaderEpoch());
            copies.put(key, copy);
        }
        if (reached.error() != Errors.NONE) {
            return Optional.of(key.topicPartition() + " cannot be read: " + reached.error());
        }
        if (copy.end() != range.to()) {
            return Optional.of(unfinished(range));
        }
        // Records of the cut may have given way to records beyond it.
        return reached.compactedAt() > range.to()
                ? Optional.of(key.topicPartition() + " was compacted while it was copied")
                : Optional.empty();
    }

    private static String unfinished(Wanted range) {
        return "the copy of " + range.partition().topicPartition() + " has not reached the end yet";
    }

    /** Whether compaction had the time to remove tombstones and markers that apply to what the store has. */
    private boolean mayLackTombstones(PartitionKey key, PartitionCopy copy, LogConfig config) {
        long keptMs = config.compaction().deleteRetentionMs();
        long lastPointMs = lastCurrentMs(key);
        long nowMs = around.clock().getAsLong();
        return !copy.extents().isEmpty()
                && (copy.begunMs() <= lastPointMs
                        ? nowMs - lastPointMs > keptMs
                        : nowMs - copy.begunMs() > Math.max(keptMs, FIRST_COPY_MS));
    }

    /** Spends a moment on {@link Rewrite}s; only after a complete round with this cut. The next point has the results. */
    void rewrite(ClusterCut cut) throws IOException {
        long timeMs = nextTimeMs();
        List<Wanted> ranges = new ArrayList<>();
        copies.forEach((key, copy) -> Optional.ofNullable(rewrites.get(key))
                .or(() -> Rewrite.due(copy, settings(key, cut).compaction().compacts(), around.slackBytes(), timeMs))
                .filter(it -> !cut.leaderless().contains(key))
                .ifPresent(it -> {
                    rewrites.put(key, it);
                    int epoch = requireNonNull(cut.bounds().get(key)).leaderEpoch();
                    // A whole log comes last, so that it does not keep merges waiting.
                    ranges.add(
                            it.level() == Extent.FINAL ? ranges.size() : 0,
                            new Wanted(key, epoch, it.next(), -1, it.to(), lifetime(key, cut)));
                }));
        List<String> failures = new ArrayList<>();
        upload(ranges, cut, timeMs, REWRITE_BUDGET_MS, failures).forEach((key, reached) -> {
            Rewrite rewrite = requireNonNull(rewrites.remove(key)).continued(reached);
            if (rewrite.isSpoiledBy(reached)) {
                copies.computeIfPresent(key, (same, copy) -> rewrite.abandoned(copy));
            } else if (rewrite.isDone() || (reached.error() == Errors.NONE && rewrite.next() < rewrite.to())) {
                rewrites.put(key, rewrite);
            }
        });
        if (!failures.isEmpty()) {
            throw new IOException(failures.getFirst());
        }
    }

    /** Copies the partitions again that have records in these objects; returns how many. */
    int forget(Set<ObjectId> lost) {
        List<PartitionKey> damaged = copies.entrySet().stream()
                .filter(it -> it.getValue().extents().stream().anyMatch(extent -> lost.contains(extent.object())))
                .map(Map.Entry::getKey)
                .toList();
        damaged.forEach(key -> restart(key, requireNonNull(copies.get(key)).start(), nextTimeMs()));
        return damaged.size();
    }

    private Map<PartitionKey, Reached> upload(
            List<Wanted> ranges, ClusterCut cut, long timeMs, long budgetMs, List<String> failures) {
        Map<Integer, UploadRanges> calls = new TreeMap<>();
        ranges.stream()
                .sorted(Comparator.comparing(Wanted::lifetime).reversed())
                .forEach(range -> calls.computeIfAbsent(
                                requireNonNull(cut.bounds().get(range.partition()))
                                        .leader(),
                                node -> new UploadRanges(folder.name(), timeMs, budgetMs, new ArrayList<>()))
                        .ranges()
                        .add(range));
        Map<PartitionKey, Reached> results = new HashMap<>();
        around.nodes().ask(calls, UPLOAD_TIMEOUT_MS).forEach((node, response) -> {
            Uploaded uploaded = response instanceof BackupCall.Declined declined
                    ? new Uploaded(List.of(), declined.reason())
                    : visible((Uploaded) response);
            Iterator<Wanted> asked = requireNonNull(calls.get(node)).ranges().iterator();
            uploaded.ranges().forEach(reached -> results.put(asked.next().partition(), reached));
            if (!uploaded.failure().isEmpty()) {
                failures.add("node " + node + ": " + uploaded.failure());
            }
        });
        return results;
    }

    /** A node that writes to a directory of its own would make points that cannot be restored. */
    private Uploaded visible(Uploaded uploaded) {
        Optional<Extent> any =
                uploaded.ranges().stream().flatMap(it -> it.extents().stream()).findFirst();
        try {
            if (any.isPresent()) {
                folder.probe(BackupFolder.DATA, any.get().object());
            }
            return uploaded;
        } catch (NoSuchFileException elsewhere) {
            return new Uploaded(
                    List.of(), "its objects are not in the controller's store; all nodes must share one backup.to");
        } catch (IOException failed) {
            return new Uploaded(List.of(), Deadlines.reason(failed));
        }
    }

    private LogConfig settings(PartitionKey key, ClusterCut cut) {
        return settings.computeIfAbsent(
                cut.image().topic(key.topicId()).orElseThrow().configs(), around.settings());
    }

    private String lifetime(PartitionKey key, ClusterCut cut) {
        LogConfig.RetentionConfig retention = settings(key, cut).retention();
        return retention.deletes() ? retention.retentionMs() + "/" + retention.retentionBytes() : "";
    }
}
