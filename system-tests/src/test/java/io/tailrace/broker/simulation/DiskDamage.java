// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SimDisk;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Damages files. All damage of a run hits one host, so each committed record keeps an intact copy, and nothing may be
 * lost.
 */
final class DiskDamage {

    private static final int MARKER_TYPE_FROM_END = 9;

    /** A log that has not grown for this long has no writer. */
    private static final long IDLE_MS = 60_000;

    private record ChangedByte(Path file, long bit, byte value) {

        long position() {
            return bit / 8;
        }
    }

    private final SimCluster cluster;
    private final SplittableRandom random;
    private final List<ChangedByte> inSegments = new ArrayList<>();
    private Host victim;

    DiskDamage(SimCluster cluster) {
        this.cluster = cluster;
        this.random = cluster.scheduler.newRandom();
    }

    /** Returns the host that damage may hit, which is the proposed one the first time. */
    Host victim(Host proposed) {
        victim = victim == null ? proposed : victim;
        return victim;
    }

    private SimDisk disk() {
        return victim.disk().content();
    }

    /** Changes a bit in the last record of a closed segment. */
    void corruptClosedSegment() {
        List<Path> segments = Plan.partitions(Plan.EVENTS).stream()
                .map(partition -> ReplicaFiles.segments(victim, partition))
                .flatMap(all -> all.stream().limit(Math.max(0, all.size() - 2)))
                .filter(segment -> disk().size(segment) > 0)
                .toList();
        if (inSegments.isEmpty()) {
            pick(segments).ifPresent(file -> flip(file, 8 * disk().size(file) - 1 - random.nextInt(16)));
        }
    }

    /** Changes the type of the first marker in each log, and removes the producer snapshots. The node must be down. */
    void corruptMarkers() {
        for (TopicPartition partition : Plan.partitions(Plan.EVENTS)) {
            Path segment = ReplicaFiles.segments(victim, partition).getFirst();
            long end = 0;
            for (RecordBatch batch : ReplicaFiles.read(victim, segment).batches()) {
                end += batch.sizeInBytes();
                if (batch.isControlBatch()) {
                    flip(segment, 8 * (end - MARKER_TYPE_FROM_END));
                    break;
                }
            }
            files(segment.getParent()).stream()
                    .filter(file -> file.toString().endsWith(".snapshot"))
                    .forEach(this::remove);
        }
    }

    void changeAnyBit() {
        anyFile()
                .filter(file -> disk().size(file) > 0)
                .ifPresent(file -> flip(file, random.nextLong(8 * disk().size(file))));
    }

    private void flip(Path file, long bit) {
        cluster.scheduler.log("DAMAGE node " + victim.id() + ": bit " + bit % 8 + " of byte " + bit / 8 + " of "
                + disk().size(file) + " in " + file);
        cluster.oracle.onDamage(victim);
        disk().flipBit(file, bit);
        if (file.toString().endsWith(".log")) {
            inSegments.add(new ChangedByte(file, bit, read(file, bit / 8)));
        }
    }

    /** The node must be down. */
    void removeAnyFile() {
        anyFile().ifPresent(file -> {
            Path directory = file.getParent();
            if (random.nextInt(5) == 0 && !directory.equals(Host.LOG_DIRECTORY)) {
                files(directory).forEach(this::remove);
                remove(directory);
            } else {
                remove(file);
            }
        });
    }

    /** Removes the oldest segments of each partition of a topic, as an operator with a full disk might. The node must be down. */
    void removeOldestSegments() {
        for (TopicPartition partition : Plan.partitions(Plan.EVENTS)) {
            List<Path> segments = ReplicaFiles.segments(victim, partition);
            if (segments.size() > 1) {
                for (Path segment : segments.subList(0, random.nextInt(1, segments.size()))) {
                    String stem = segment.toString().replace(".log", ".");
                    files(segment.getParent()).stream()
                            .filter(file -> file.toString().startsWith(stem))
                            .forEach(this::remove);
                }
            }
        }
    }

    private void remove(Path path) {
        cluster.scheduler.log("DAMAGE node " + victim.id() + ": removed " + path);
        cluster.oracle.onDamage(victim);
        disk().delete(path);
        disk().syncDirectory(Host.LOG_DIRECTORY);
    }

    /** Picks a directory first, so that a log with few files is hit as often as any. Half of the files are segments. */
    private Optional<Path> anyFile() {
        List<Path> directories = new ArrayList<>();
        addDirectories(Host.LOG_DIRECTORY, directories);
        List<Path> files = files(pick(directories).orElseThrow());
        List<Path> segments =
                files.stream().filter(it -> it.toString().endsWith(".log")).toList();
        return pick(segments.isEmpty() || random.nextBoolean() ? files : segments);
    }

    private void addDirectories(Path directory, List<Path> all) {
        all.add(directory);
        disk().list(directory).stream()
                .map(directory::resolve)
                .filter(disk()::isDirectory)
                .forEach(child -> addDirectories(child, all));
    }

    private List<Path> files(Path directory) {
        return disk().list(directory).stream()
                .map(directory::resolve)
                .filter(path -> !disk().isDirectory(path))
                .toList();
    }

    private Optional<Path> pick(List<Path> paths) {
        return paths.isEmpty() ? Optional.empty() : Optional.of(paths.get(random.nextInt(paths.size())));
    }

    /** Describes the changed bits that are still in a segment. */
    List<String> unrepaired() {
        inSegments.removeIf(it -> victim.isRetired()
                || !disk().exists(it.file)
                || disk().size(it.file) <= it.position()
                || read(it.file, it.position()) != it.value);
        return inSegments.stream().map(ChangedByte::toString).toList();
    }

    /** Returns the partitions whose active segment has a changed bit. The scrub reads a segment only once it is closed. */
    List<TopicPartition> withDamagedActiveSegment() {
        unrepaired();
        return cluster.partitions().stream()
                .filter(partition -> inSegments.stream()
                        .anyMatch(it -> ReplicaFiles.segments(victim, partition).reversed().stream()
                                .limit(1)
                                .anyMatch(it.file::equals)))
                .toList();
    }

    /** Undoes the changed bits in active segments that no client writes to, because nothing closes or reads these. */
    void undoInIdleSegments() {
        unrepaired();
        for (ChangedByte changed : inSegments) {
            ByteBuffer before = ReplicaFiles.read(victim, changed.file).buffer();
            cluster.scheduler.afterMs(IDLE_MS, () -> {
                boolean isIdle = withDamagedActiveSegment().stream()
                                .map(partition ->
                                        ReplicaFiles.segments(victim, partition).getLast())
                                .anyMatch(changed.file::equals)
                        && ReplicaFiles.read(victim, changed.file).buffer().equals(before);
                if (isIdle && inSegments.remove(changed)) {
                    cluster.count("changed bits in idle segments");
                    disk().flipBit(changed.file, changed.bit);
                }
            });
        }
    }

    private byte read(Path path, long position) {
        try (DiskFile file = disk().open(path, Disk.OpenMode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate(1);
            file.read(bytes, position);
            return bytes.get(0);
        }
    }
}
