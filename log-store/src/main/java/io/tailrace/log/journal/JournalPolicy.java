// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.journal;

/**
 * Decides which appends go through the journal. Their bytes are written twice, so the journal pays only for small
 * appends, whose cost is mostly the sync.
 *
 * @param fileBytes the size of one journal file; 0 disables the journal
 * @param maxLogBytes a partition with more bytes in one group commit bypasses the journal
 * @param maxTurnBytes all partitions bypass it if the group commit has more bytes than this, and only few partitions
 * @param fewLogs the number of partitions above which {@code maxTurnBytes} does not apply
 */
public record JournalPolicy(int fileBytes, int maxLogBytes, int maxTurnBytes, int fewLogs) {

    public static final JournalPolicy DEFAULT = new JournalPolicy(16 << 20, 64 << 10, 128 << 10, 4);

    public static final JournalPolicy OFF = new JournalPolicy(0, 0, 0, 0);

    public boolean isOn() {
        return fileBytes > 0;
    }

    /** Returns the unit in which a sync is assumed to write a journal file: 4 KiB, or an eighth of a tiny file. */
    int blockBytes() {
        return Math.min(4096, fileBytes / 8);
    }

    /**
     * Returns true if a partition's batches should go through the journal, assuming that each segment would otherwise
     * need its own sync.
     */
    public boolean takes(long logBytes, long turnBytes, int logs) {
        return isOn() && logBytes <= maxLogBytes && (turnBytes <= maxTurnBytes || logs > fewLogs);
    }

    /**
     * Returns true if a partition's batches should go through the journal.
     *
     * @param syncsTogether whether one call can sync many segments on this disk. That makes bypassing the journal
     *     cheaper, so in a large group commit the size limit per partition is halved
     */
    public boolean takes(long logBytes, long turnBytes, int logs, boolean syncsTogether) {
        return takes(syncsTogether && turnBytes > maxTurnBytes ? 2 * logBytes : logBytes, turnBytes, logs);
    }

    /**
     * Returns the cost that one round of syncs saves if its small appends bypass the journal, in bytes. It is negative if
     * the journal is cheaper.
     *
     * <p>The journal writes the appends a second time. Without it, the round waits for a commit of the file system, which
     * costs as much as {@code maxTurnBytes}. Each segment adds an operation, a partly filled block and metadata. These cost
     * as much as {@code maxLogBytes}, or a quarter of that if one call syncs all segments.
     *
     * @param hasLarge true if the round syncs other segments, and so pays for the commit either way
     */
    public long directSaving(long smallBytes, int smallLogs, boolean hasLarge, boolean syncsTogether) {
        long commitCost = hasLarge ? 0 : maxTurnBytes;
        long segmentCost = syncsTogether ? maxLogBytes / 4 : maxLogBytes;
        return smallBytes - commitCost - smallLogs * segmentCost;
    }
}
