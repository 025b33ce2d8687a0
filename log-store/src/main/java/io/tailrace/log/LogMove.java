// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.Disk.OpenMode;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.producer.ProducerSnapshot;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.recovery.LoadedLog;
import io.tailrace.log.recovery.LogLoader;
import io.tailrace.log.recovery.PartitionMetadata;
import io.tailrace.log.recovery.TruncationNote;
import io.tailrace.log.segment.Segment;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.Segments;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One log on its way to another log directory. Its files are copied while it is in use, piece by piece; what has come meanwhile is the next piece. When
 * little is left, the shard's thread copies that and goes on in the copy.
 *
 * <p>Sealed segments do not change, as compaction waits for the end of the move. If the log is truncated, the copy starts over.
 */
final class LogMove {

    /** What the shard's thread may copy itself: a few milliseconds' worth. */
    private static final long REST_BYTES = 1 << 20;

    private static final List<String> INDEXES =
            List.of(SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX, SegmentFiles.TRANSACTION_INDEX);

    private final PartitionLog log;
    private final LogDirectory target;
    private final Path copy;
    private final Disk disk;

    /** By the names of files, how much of them is copied. */
    private final Map<String, Long> copied = new HashMap<>();

    private int truncations;
    private long reach;

    /** @param copy the directory of the copy; files in it are of an earlier attempt */
    LogMove(PartitionLog log, LogDirectory target, Path copy) {
        this.log = log;
        this.target = target;
        this.copy = copy;
        this.disk = log.state().shard().bench().disk();
        this.truncations = log.state().syncs().truncations();
    }

    PartitionLog log() {
        return log;
    }

    LogDirectory target() {
        return target;
    }

    Path copy() {
        return copy;
    }

    /** Bytes of records that are copied. */
    long bytes() {
        return copied.entrySet().stream()
                .filter(file -> file.getKey().endsWith(SegmentFiles.LOG))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    /** How many offsets the copy lacks. */
    long offsetLag() {
        return Math.max(0, log.logEndOffset() - Math.max(reach, log.logStartOffset()));
    }

    /** Loads the log, and makes the copy's directory if it is gone. */
    void begin() {
        log.state().loaded();
        log.state().cleaning().pause();
        disk.createDirectories(copy);
    }

    /** The next piece, of about so many bytes. */
    CopyTicket next(long maxBytes) {
        return plan(maxBytes, false);
    }

    /** A piece is copied. */
    void took(CopyTicket ticket) {
        for (CopyTicket.Part part : ticket.parts()) {
            copied.put(part.name(), part.to());
        }
        reach = ticket.reach();
    }

    /** Whether so little is left that the shard's thread can copy it. */
    boolean isAlmostThere() {
        if (truncations != log.state().syncs().truncations()) {
            return false;
        }
        long left = 0;
        for (Segment segment : uncopied(log.state().loaded().segments())) {
            left += segment.sizeBytes() - copied.getOrDefault(name(segment, SegmentFiles.LOG), 0L);
        }
        return left <= REST_BYTES;
    }

    /** From the last segment on that may not be copied as a whole: the one that was active, too, which has become longer or is sealed by now. */
    private List<Segment> uncopied(Segments segments) {
        return segments.all()
                .subList(Math.max(0, segments.floor(reach - 1)), segments.all().size());
    }

    private CopyTicket plan(long maxBytes, boolean isLast) {
        return log.state().guarded(() -> plan(log.state(), maxBytes, isLast));
    }

    private CopyTicket plan(LogState state, long maxBytes, boolean isLast) {
        if (truncations != state.syncs().truncations()) {
            truncations = state.syncs().truncations();
            copied.clear();
            reach = 0;
        }
        Segments segments = state.loaded().segments();
        segments.flushIndexes();
        List<CopyTicket.Part> parts = new ArrayList<>();
        long budget = maxBytes;
        long end = log.logEndOffset();
        for (Segment segment : uncopied(segments)) {
            if (budget <= 0) {
                end = segment.baseOffset();
                break;
            }
            if (!segment.exists()) {
                continue;
            }
            String records = name(segment, SegmentFiles.LOG);
            long from = copied.getOrDefault(records, 0L);
            long to = segment.sizeBytes() - from > budget ? from + budget : segment.sizeBytes();
            if (from < to || !copied.containsKey(records)) {
                parts.add(new CopyTicket.Part(records, from, to));
                budget -= to - from;
            }
            boolean isSealed = !segment.equals(segments.active());
            if (to == segment.sizeBytes() && (isSealed || isLast)) {
                INDEXES.stream()
                        .map(suffix -> name(segment, suffix))
                        .filter(index -> !copied.containsKey(index))
                        .forEach(index -> parts.add(new CopyTicket.Part(index, 0, CopyTicket.WHOLE)));
            } else if (to < segment.sizeBytes()) {
                end = segment.baseOffset();
                break;
            }
        }
        return new CopyTicket(disk, state.files().directory(), copy, parts, end);
    }

    private static String name(Segment segment, String suffix) {
        return SegmentFiles.name(segment.baseOffset(), suffix);
    }

    /**
     * The rest of what the log has, as a clean stop would leave it. Nothing may be staged.
     *
     * @return not copied yet
     */
    CopyTicket rest() {
        return plan(Long.MAX_VALUE, true);
    }

    /** Blocks until the copy is on disk and complete, which its topic id says. */
    void complete() {
        LoadedLog loaded = log.state().loaded();
        Set<String> own = new HashSet<>();
        for (Segment segment : loaded.segments().all()) {
            own.add(name(segment, SegmentFiles.LOG));
            INDEXES.forEach(suffix -> own.add(name(segment, suffix)));
        }
        disk.list(copy).stream().filter(name -> !own.contains(name)).forEach(name -> disk.delete(copy.resolve(name)));
        write(
                SegmentFiles.name(loaded.producers().endOffset(), SegmentFiles.PRODUCER_SNAPSHOT),
                ProducerSnapshot.encode(loaded.producers().remembered()));
        write(LogLoader.LEADER_EPOCHS, ByteBuffer.wrap(loaded.epochs().checkpoint()));
        write(TruncationNote.FILE, ByteBuffer.wrap(note().encode()));
        DurableFile.write(disk, copy.resolve(PartitionMetadata.FILE), PartitionMetadata.encode(log.topicId()));
    }

    /** No checkpoint of the directory knows the log before the next one. */
    private TruncationNote note() {
        return new TruncationNote(
                log.state().shard().checkpointSequence(),
                log.logEndOffset(),
                log.logStartOffset(),
                target.journal().lastSequence());
    }

    private void write(String name, ByteBuffer content) {
        try (DiskFile file = disk.open(copy.resolve(name), OpenMode.TRUNCATE)) {
            file.write(content, 0);
            file.sync();
        }
    }
}
