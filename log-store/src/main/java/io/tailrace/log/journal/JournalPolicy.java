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
}
