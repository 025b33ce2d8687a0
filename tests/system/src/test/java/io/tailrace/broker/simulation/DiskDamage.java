// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Damages files. All damage of a run hits one host, so each committed record keeps an intact copy, and nothing may be
 * lost.
 */
final class DiskDamage {

    private static final int MARKER_TYPE_FROM_END = 9;
    private static final int MAX_BITS_AT_ONCE = 4;

    /** A repaired and compacted segment has the same name, and can have any single byte of the damaged one by chance. */
    private static final int COMPARED_BYTES = 16;

    /**
     * @param bytes the changed byte and those before it, in hexadecimal
     * @param offset the base offset of the damaged batch, or -1
     */
    private record ChangedByte(Path file, long bit, String bytes, long offset) {

        long position() {
            return bit / 8;
        }
    }

    private record Header(long baseOffset, long nextOffset, int epoch) {

        Header(RecordBatchView batch) {
            this(batch.baseOffset(), batch.nextOffset(), batch.partitionLeaderEpoch());
        }

        boolean precedes(Header other) {
            return nextOffset <= other.baseOffset && epoch <= other.epoch;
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

    /** Changes a bit in each of a few files, as a failing disk does. Returns the partitions that these belong to. */
    List<TopicPartition> changeAnyBits() {
        List<Path> directories = new ArrayList<>();
        for (int left = 1 + random.nextInt(MAX_BITS_AT_ONCE); left > 0; left--) {
            anyFile().filter(file -> disk().size(file) > 0).ifPresent(file -> {
                flip(file, random.nextLong(8 * disk().size(file)));
                directories.add(file.getParent());
            });
        }
        return cluster.partitions().stream()
                .filter(partition -> directories.contains(Host.LOG_DIRECTORY.resolve(partition.toString())))
                .toList();
    }

    private void flip(Path file, long bit) {
        boolean isSegment = file.toString().endsWith(".log");
        if (isSegment && (isChanged(file, bit) || staysInOrder(file, bit))) {
            return;
        }
        cluster.scheduler.log("DAMAGE node " + victim.id() + ": bit " + bit % 8 + " of byte " + bit / 8 + " of "
                + disk().size(file) + " in " + file);
        cluster.oracle.onDamage(victim);
        long offset = isSegment ? offsetAt(file, bit / 8) : -1;
        List<ChangedByte> earlier = inSegments.stream()
                .filter(it -> it.file.equals(file) && !isRepaired(it))
                .toList();
        disk().flipBit(file, bit);
        // The new bit may lie among the bytes by which earlier damage is recognised.
        inSegments.replaceAll(it ->
                earlier.contains(it) ? new ChangedByte(file, it.bit, bytesUpTo(file, it.position()), it.offset) : it);
        // A directory that was set aside is no replica any more, so nothing repairs it.
        if (isSegment && !file.getParent().toString().endsWith("-stray")) {
            inSegments.add(new ChangedByte(file, bit, bytesUpTo(file, bit / 8), offset));
        }
    }

    private long offsetAt(Path segment, long position) {
        RecordBatchView batch =
                new RecordBatchView().over(ReplicaFiles.read(victim, segment).buffer());
        while (batch.next()) {
            if (position < batch.nextPosition()) {
                return batch.baseOffset();
            }
        }
        return -1;
    }

    private boolean isChanged(Path file, long bit) {
        return inSegments.stream().anyMatch(it -> it.file.equals(file) && it.bit == bit);
    }

    /**
     * Returns true if the bit lies in a base offset or a leader epoch, whose changed value would still fit between the
     * neighbouring batches. The CRC covers neither field, so no check can find that change.
     */
    private boolean staysInOrder(Path file, long bit) {
        List<Header> headers = new ArrayList<>();
        Header changed = null;
        int index = -1;
        for (Path segment : segments(file.getParent())) {
            ByteBuffer bytes = ReplicaFiles.read(victim, segment).buffer();
            for (RecordBatchView batch = new RecordBatchView().over(bytes); batch.next(); ) {
                headers.add(new Header(batch));
                long at = bit / 8 - batch.position();
                if (segment.equals(file) && at >= 0 && at < BatchLayout.MAGIC) {
                    bytes.put((int) (bit / 8), (byte) (bytes.get((int) (bit / 8)) ^ (1 << (bit % 8))));
                    changed = new Header(batch);
                    index = headers.size() - 1;
                }
            }
        }
        if (changed == null || changed.equals(headers.get(index))) {
            return false;
        }
        Header last = headers.getLast();
        headers.add(new Header(last.nextOffset, last.nextOffset, last.epoch));
        headers.addFirst(new Header(0, 0, 0));
        return headers.get(index).precedes(changed) && changed.precedes(headers.get(index + 2));
    }

    /** The node must be down. */
    void removeAnyFile() {
        anyFile().ifPresent(file -> {
            Path directory = file.getParent();
            if (random.nextInt(5) == 0 && !directory.equals(Host.LOG_DIRECTORY)) {
                removeLog(directory);
            } else {
                remove(file);
            }
        });
    }

    /** The node must be down. */
    void removeLog(Path directory) {
        files(directory).forEach(this::remove);
        remove(directory);
        cluster.oracle.onRemovedDirectory(victim, directory.getFileName().toString());
    }

    /** The node must be down. */
    void emptyDiskIfSpare() {
        if (cluster.oracle.canSpareDiskOf(victim)) {
            emptyDisk();
        }
    }

    /** The node must be down. */
    void emptyDisk() {
        List<Path> directories = new ArrayList<>();
        addDirectories(Host.LOG_DIRECTORY, directories);
        directories.forEach(directory -> files(directory).forEach(disk()::delete));
        directories.subList(1, directories.size()).reversed().forEach(this::remove);
        victim.forgetBrokerEpoch();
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
        Path directory = pick(directories).orElseThrow();
        List<Path> segments = segments(directory);
        return pick(segments.isEmpty() || random.nextBoolean() ? files(directory) : segments);
    }

    private List<Path> segments(Path directory) {
        return files(directory).stream()
                .filter(it -> it.toString().endsWith(".log"))
                .toList();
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
        inSegments.removeIf(it -> victim.isRetired() || isRepaired(it));
        return inSegments.stream().map(ChangedByte::toString).toList();
    }

    private boolean isRepaired(ChangedByte change) {
        return !disk().exists(change.file)
                || disk().size(change.file) <= change.position()
                || !bytesUpTo(change.file, change.position()).equals(change.bytes);
    }

    /**
     * Returns the partitions in which the damaged host is alone in sync, and an uncommitted record is damaged. No follower
     * can then join the ISR, so any other damage in that log stays too.
     */
    List<TopicPartition> uncommitted() {
        return cluster.partitions().stream().filter(this::hasUncommittedDamage).toList();
    }

    private boolean hasUncommittedDamage(TopicPartition partition) {
        OptionalLong last = inSegments.stream()
                .filter(it -> it.file.getParent().endsWith(partition.toString()))
                .mapToLong(ChangedByte::offset)
                .max();
        return last.isPresent() && cluster.oracle.isOnlyAt(victim, partition, last.getAsLong());
    }

    private String bytesUpTo(Path path, long position) {
        try (DiskFile file = disk().open(path, Disk.OpenMode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(COMPARED_BYTES, position + 1));
            file.read(bytes, position + 1 - bytes.capacity());
            return HexFormat.of().formatHex(bytes.array());
        }
    }
}
