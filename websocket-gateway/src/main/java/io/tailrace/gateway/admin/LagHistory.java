// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The recent lag of all groups, as {@link LagSampler} measured it. It covers an hour, or less if there are very many groups. All event loops
 * share it; it is thread-safe.
 *
 * <p>The longer a sample takes, the less often one is taken. Samples are rarer still while the history has no readers or all groups are idle.
 */
public final class LagHistory {

    static final long INTERVAL_MS = 5_000;

    /** The maximum pause between two samples. */
    private static final long LONGEST_PAUSE_MS = 20 * INTERVAL_MS;

    /** The pause between samples while all groups are idle and the history has no readers. */
    private static final long CALM_PAUSE_MS = 6 * INTERVAL_MS;

    /** After the history was read, it counts as being watched for this long, and samples are taken more often. */
    private static final long ATTENTION_MS = 60_000;

    /**
     * Sampling may take at most 1/n of the time. The two constants give n while the history is being watched, and while
     * it is not.
     */
    private static final long SHARE_WATCHED = 20;

    private static final long SHARE_UNWATCHED = 200;

    /**
     * A group is falling behind if its first unread record is older than this, and that age is growing. The value is
     * well above the usual commit interval.
     */
    private static final long BEHIND_MS = 90_000;

    /** A growth in age counts only if it is at least 1/n of the elapsed time. Less is noise. */
    private static final long GROWTH = 20;

    /**
     * The window over which read and write rates are measured. A shorter one would show only the jumps at each commit.
     */
    private static final long PACE_MS = 25_000;

    private static final int MOST_POINTS = 150_000;
    private static final int MOST_OF_A_GROUP = (int) (3_600_000 / INTERVAL_MS);
    private static final int LEAST_OF_A_GROUP = 12;

    private final Map<String, Deque<Point>> groups = new HashMap<>();
    private final LongSupplier clock;
    private long sampledMs;
    private long tookMs;
    private long lookedMs;
    private boolean isCalm;

    public LagHistory() {
        this(System::currentTimeMillis);
    }

    LagHistory(LongSupplier clock) {
        this.clock = clock;
    }

    /**
     * One sample of a group.
     *
     * @param behindMs the age of the first unread record; -1 if unknown
     * @param most the partition with the largest lag; null without lag
     * @param offset the group's offset in that partition
     * @param end the end of that partition
     */
    public record Point(
            long timeMs, long records, long behindMs, @Nullable TopicPartition most, long offset, long end) {

        static Point of(long timeMs, long behindMs, List<GroupOffsets.Committed> positions) {
            GroupOffsets.Committed most = GroupLag.most(positions);
            return most == null
                    ? new Point(timeMs, 0, behindMs, null, 0, 0)
                    : new Point(
                            timeMs, GroupLag.records(positions), behindMs, most.partition(), most.offset(), most.end());
        }

        boolean isLike(Point other) {
            return records == other.records && (records == 0 || behindMs == other.behindMs);
        }

        /** Reuses the partition object of another point, so that an hour of points keeps only one copy. */
        private Point sharing(@Nullable Point other) {
            return other == null || !Objects.equals(most, other.most)
                    ? this
                    : new Point(timeMs, records, behindMs, other.most, offset, end);
        }
    }

    /** The read and write rates, in records per second, in the partition where a group has the most lag. */
    public record Pace(double read, double written) {}

    /** Whether the next sample is due. The caller that gets true must take it; other callers get false until then. */
    synchronized boolean isDue() {
        long nowMs = clock.getAsLong();
        long sinceMs = nowMs - sampledMs;
        if (sinceMs >= 0 && sinceMs < pauseMs(nowMs - lookedMs < ATTENTION_MS)) {
            return false;
        }
        sampledMs = nowMs;
        return true;
    }

    private long pauseMs(boolean isWatched) {
        long leastMs = isCalm && !isWatched ? CALM_PAUSE_MS : INTERVAL_MS;
        return Math.clamp(tookMs * (isWatched ? SHARE_WATCHED : SHARE_UNWATCHED), leastMs, LONGEST_PAUSE_MS);
    }

    /** Adds the sample that was due. */
    synchronized void add(Map<String, Point> sample) {
        long nowMs = clock.getAsLong();
        tookMs = nowMs - sampledMs;
        sampledMs = nowMs;
        isCalm = sample.entrySet().stream().allMatch(it -> isKnown(it.getKey(), it.getValue()));
        groups.keySet().retainAll(sample.keySet());
        int most = Math.clamp(MOST_POINTS / Math.max(1, sample.size()), LEAST_OF_A_GROUP, MOST_OF_A_GROUP);
        sample.forEach((group, point) -> add(groups.computeIfAbsent(group, id -> new ArrayDeque<>()), point, most));
    }

    private boolean isKnown(String group, Point point) {
        Deque<Point> points = groups.get(group);
        return points != null && point.isLike(points.getLast());
    }

    /** Adds a point. Of a run of equal points, only the first and the last are kept. */
    private static void add(Deque<Point> points, Point point, int most) {
        Point last = points.pollLast();
        Point added = point.sharing(last);
        if (last != null) {
            Point before = points.peekLast();
            if (before == null || !before.isLike(last) || !last.isLike(point)) {
                points.addLast(last);
            }
        }
        points.addLast(added);
        while (points.size() > most) {
            points.removeFirst();
        }
    }

    /** Returns a group's points, oldest first. */
    synchronized List<Point> of(String group) {
        lookedMs = clock.getAsLong();
        Deque<Point> points = groups.get(group);
        return points == null ? List.of() : new ArrayList<>(points);
    }

    synchronized @Nullable Point latest(String group) {
        lookedMs = clock.getAsLong();
        Deque<Point> points = groups.get(group);
        return points == null ? null : points.peekLast();
    }

    /** Whether a group reads more slowly than producers write, or not at all. */
    synchronized boolean isFallingBehind(String group) {
        Point now = latest(group);
        Point before = now == null ? null : before(group, now);
        return now != null
                && before != null
                && now.behindMs >= BEHIND_MS
                && now.behindMs - before.behindMs > (now.timeMs - before.timeMs) / GROWTH;
    }

    /** Returns the read and write rates; null if the group has no lag, or its largest lag was in another partition. */
    synchronized @Nullable Pace pace(String group) {
        Point now = latest(group);
        Point before = now == null ? null : before(group, now);
        if (now == null || before == null || now.most == null || !now.most.equals(before.most)) {
            return null;
        }
        double seconds = (now.timeMs - before.timeMs) / 1000.0;
        return new Pace(Math.max(0, now.offset - before.offset) / seconds, Math.max(0, now.end - before.end) / seconds);
    }

    private @Nullable Point before(String group, Point now) {
        Deque<Point> points = groups.getOrDefault(group, new ArrayDeque<>());
        for (Iterator<Point> newestFirst = points.descendingIterator(); newestFirst.hasNext(); ) {
            Point point = newestFirst.next();
            if (now.timeMs - point.timeMs >= PACE_MS) {
                return point;
            }
        }
        return null;
    }
}
