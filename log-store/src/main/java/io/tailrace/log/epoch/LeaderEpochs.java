// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.epoch;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * The history of leader epochs of one log: which epoch began at which offset (KIP-101, KIP-279, KIP-320).
 *
 * <p>Two replicas may hold different records at the same offset only if different leaders wrote them. So a follower
 * never truncates to its high watermark; it asks the leader where the follower's last epoch ends, and the leader
 * answers with the largest epoch it knows that is not above it, and that epoch's end. If that is another epoch than the
 * one asked for, the follower asks again with the largest epoch it has itself below the answer, until they meet.
 *
 * <p>Invariant: epochs and start offsets both rise strictly from entry to entry. An entry that would break this means
 * that later entries were truncated, so {@link #assign} removes those.
 *
 * <p>Rules from Kafka's bugs: an epoch is assigned when its leader is elected, before its first record (KAFKA-7415).
 * Epoch 0 is an epoch (KAFKA-10432). The history is cleaned even when truncation removed no byte (KAFKA-10706). If a
 * mutator returns true, the caller must write {@link #checkpoint} durably before acting on it.
 *
 * <p>The checkpoint is a text file, line for line that of Kafka's {@code leader-epoch-checkpoint}:
 *
 * <pre>
 * 0          the version
 * 2          how many entries follow
 * 0 0        epoch and its start offset, in rising order
 * 3 1742
 * </pre>
 */
public final class LeaderEpochs {

    private static final int VERSION = 0;

    // Parallel arrays without spare capacity, because there may be tens of thousands of logs, most with one epoch.
    private int[] epochs = {};
    private long[] starts = {};

    public LeaderEpochs() {}

    /** Creates a history from entries in ascending order. */
    public LeaderEpochs(Collection<EpochStart> entries) {
        entries.forEach(entry -> assign(entry.epoch(), entry.startOffset()));
    }

    /**
     * Records that {@code epoch} starts at {@code startOffset}: at election with the log end offset, and for every
     * batch a follower appends with the batch's base offset. An epoch that is known already keeps its start.
     *
     * @return whether the history changed
     */
    public boolean assign(int epoch, long startOffset) {
        int count = epochs.length;
        if (count > 0 && epochs[count - 1] == epoch && starts[count - 1] <= startOffset) {
            return false;
        }
        var entry = new EpochStart(epoch, startOffset);
        // A new entry replaces all entries with a higher epoch. Epochs never decrease along a log, so those cannot have
        // any records.
        int kept = countUpTo(epoch);
        if (kept > 0 && epochs[kept - 1] == epoch && starts[kept - 1] <= startOffset) {
            keep(0, kept);
            return true;
        }
        while (kept > 0 && starts[kept - 1] >= startOffset) {
            kept--;
        }
        keep(0, kept + 1);
        epochs[kept] = entry.epoch();
        starts[kept] = entry.startOffset();
        return true;
    }

    /** Returns the number of epochs that are at most {@code epoch}. */
    private int countUpTo(int epoch) {
        int at = Arrays.binarySearch(epochs, epoch);
        return at >= 0 ? at + 1 : -at - 1;
    }

    private void keep(int from, int to) {
        epochs = Arrays.copyOfRange(epochs, from, to);
        starts = Arrays.copyOfRange(starts, from, to);
    }

    /** Returns the latest known epoch, or -1. */
    public int latestEpoch() {
        return isEmpty() ? EpochEnd.UNDEFINED_EPOCH : epochs[epochs.length - 1];
    }

    /**
     * Returns the largest known epoch below {@code epoch}, or -1. A follower that looks for the point of divergence
     * asks its leader about that epoch next (KIP-279).
     */
    public int previousEpoch(int epoch) {
        int below = countUpTo(epoch - 1);
        return below == 0 ? EpochEnd.UNDEFINED_EPOCH : epochs[below - 1];
    }

    /** Returns the start offset of {@code epoch}, or -1 if it is not known. */
    public long startOffset(int epoch) {
        int at = Arrays.binarySearch(epochs, epoch);
        return at < 0 ? EpochEnd.UNDEFINED_OFFSET : starts[at];
    }

    /** Returns the epoch that wrote {@code offset}, or -1 if the offset lies before the history. */
    public int epochAt(long offset) {
        for (int at = epochs.length - 1; at >= 0; at--) {
            if (starts[at] <= offset) {
                return epochs[at];
            }
        }
        return EpochEnd.UNDEFINED_EPOCH;
    }

    /**
     * Returns the largest epoch that is not above {@code epoch}, and its end offset.
     *
     * <p>The latest epoch ends at the log end offset. A higher epoch gives {@link EpochEnd#UNDEFINED}. An epoch older
     * than the history is returned with the start of the oldest known epoch, because the follower may diverge from
     * there on.
     */
    public EpochEnd endOffsetFor(int epoch, long logEndOffset) {
        if (epoch < 0 || epoch > latestEpoch()) {
            return EpochEnd.UNDEFINED;
        }
        if (epoch == latestEpoch()) {
            return new EpochEnd(epoch, logEndOffset);
        }
        int count = countUpTo(epoch);
        return new EpochEnd(count == 0 ? epoch : epochs[count - 1], starts[count]);
    }

    /**
     * Removes all epochs that start at or after {@code endOffset}, the log's new end.
     *
     * @return whether the history changed
     */
    public boolean truncateFromEnd(long endOffset) {
        int kept = epochs.length;
        while (kept > 0 && starts[kept - 1] >= endOffset) {
            kept--;
        }
        boolean changed = kept < epochs.length;
        if (changed) {
            keep(0, kept);
        }
        return changed;
    }

    /**
     * Removes all epochs that end at or before {@code startOffset}, the log's new start; the epoch that spans it now
     * begins there.
     *
     * @return whether the history changed
     */
    public boolean truncateFromStart(long startOffset) {
        if (isEmpty() || starts[0] >= startOffset) {
            return false;
        }
        int spanning = 0;
        while (spanning + 1 < epochs.length && starts[spanning + 1] <= startOffset) {
            spanning++;
        }
        keep(spanning, epochs.length);
        starts[0] = startOffset;
        return true;
    }

    /** Removes all epochs, as when the log restarts at another offset. */
    public boolean clear() {
        boolean changed = !isEmpty();
        keep(0, 0);
        return changed;
    }

    public boolean isEmpty() {
        return epochs.length == 0;
    }

    /** Returns a copy of the history, in ascending order. */
    public List<EpochStart> entries() {
        var entries = new ArrayList<EpochStart>(epochs.length);
        for (int at = 0; at < epochs.length; at++) {
            entries.add(new EpochStart(epochs[at], starts[at]));
        }
        return entries;
    }

    /**
     * Returns the content of the file {@code leader-epoch-checkpoint}. The caller must write it atomically and durably.
     */
    public byte[] checkpoint() {
        var text = new StringBuilder()
                .append(VERSION)
                .append('\n')
                .append(epochs.length)
                .append('\n');
        for (int at = 0; at < epochs.length; at++) {
            text.append(epochs[at]).append(' ').append(starts[at]).append('\n');
        }
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Parses a checkpoint written by {@link #checkpoint} or by Kafka.
     *
     * @throws MalformedCheckpointException if the text is torn or malformed; the history can then be rebuilt from the
     *     batches of the log
     */
    public static LeaderEpochs fromCheckpoint(byte[] bytes) throws MalformedCheckpointException {
        List<String> lines = new String(bytes, StandardCharsets.UTF_8).lines().toList();
        if (lines.size() < 2) {
            throw new MalformedCheckpointException("two lines of header are missing");
        }
        if (number(lines.get(0)) != VERSION) {
            throw new MalformedCheckpointException("version " + lines.get(0) + " is not known");
        }
        long count = number(lines.get(1));
        if (count != lines.size() - 2) {
            throw new MalformedCheckpointException(
                    count + " entries are declared, " + (lines.size() - 2) + " were found");
        }
        var entries = new ArrayList<EpochStart>();
        for (String line : lines.subList(2, lines.size())) {
            String[] fields = line.trim().split("\\s+");
            if (fields.length != 2) {
                throw new MalformedCheckpointException("line '" + line + "' is not an epoch and an offset");
            }
            long epoch = number(fields[0]);
            long start = number(fields[1]);
            if (epoch < 0 || epoch > Integer.MAX_VALUE || start < 0) {
                throw new MalformedCheckpointException("line '" + line + "' is out of range");
            }
            entries.add(new EpochStart((int) epoch, start));
        }
        return new LeaderEpochs(entries);
    }

    private static long number(String text) throws MalformedCheckpointException {
        try {
            return Long.parseLong(text.trim());
        } catch (NumberFormatException e) {
            throw new MalformedCheckpointException("'" + text + "' is not a number");
        }
    }

    @Override
    public String toString() {
        return "LeaderEpochs" + entries();
    }
}
