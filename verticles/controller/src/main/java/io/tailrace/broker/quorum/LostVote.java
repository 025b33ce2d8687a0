// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.SizeInBytes;

/**
 * Chooses the term for a node that has lost its term and vote. The term is so far ahead that the node cannot have voted
 * in it. The other voters catch up with one election.
 */
final class LostVote {

    /**
     * How far the new term lies above the last one in the log or a snapshot. This is a safe margin, because with
     * pre-votes nearly every term has a leader and leaves an entry in the log.
     */
    static final long TERMS_SKIPPED = 1_000;

    private LostVote() {}

    /** @param current the directory of the log; the snapshot directory is its sibling */
    static long termAfter(Path current) throws IOException {
        return Math.max(ofLog(current), ofSnapshots(current.resolveSibling("sm"))) + TERMS_SKIPPED;
    }

    private static long ofLog(Path current) throws IOException {
        AtomicLong newest = new AtomicLong();
        List<LogSegmentPath> segments;
        try (Stream<Path> files = Files.list(current)) {
            segments = files.map(LogSegmentPath::matchLogSegment)
                    .filter(Objects::nonNull)
                    .sorted(Comparator.comparing(LogSegmentPath::getStartEnd).reversed())
                    .toList();
        }
        for (LogSegmentPath segment : segments) {
            int entries = LogSegment.readSegmentFile(
                    segment.getPath().toFile(),
                    segment.getStartEnd(),
                    SizeInBytes.valueOf(RatisSettings.MAX_ENTRY_BYTES),
                    CorruptionPolicy.WARN_AND_RETURN,
                    null,
                    entry -> newest.accumulateAndGet(entry.getTerm(), Math::max));
            if (entries > 0) {
                break; // older segments cannot have a higher term
            }
        }
        return newest.get();
    }

    private static long ofSnapshots(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(it -> SimpleStateMachineStorage.SNAPSHOT_REGEX.matcher(
                            it.getFileName().toString()))
                    .filter(Matcher::matches)
                    .mapToLong(it -> Long.parseLong(it.group(1)))
                    .max()
                    .orElse(0);
        } catch (NoSuchFileException none) {
            return 0;
        }
    }
}
