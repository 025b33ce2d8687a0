// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.journal;

/**
 * Selects the appends that go through the journal. Their bytes are written twice, so it pays only for small appends,
 * where the sync dominates the cost.
 *
 * @param fileBytes the size of one journal file; 0 disables the journal
 * @param maxLogBytes the maximum staged bytes of one partition
 * @param maxTurnBytes the maximum staged bytes of a turn with few partitions
 * @param fewLogs the number of partitions above which {@code maxTurnBytes} does not apply
 */
public record JournalPolicy(int fileBytes, int maxLogBytes, int maxTurnBytes, int fewLogs) {

    public static final JournalPolicy DEFAULT = new JournalPolicy(16 << 20, 64 << 10, 128 << 10, 4);

    public static final JournalPolicy OFF = new JournalPolicy(0, 0, 0, 0);

    public boolean isOn() {
        return fileBytes > 0;
    }

    /** Returns true if a partition's batches go through the journal, on a disk that syncs each file. */
    public boolean takes(long logBytes, long turnBytes, int logs) {
        return isOn() && logBytes <= maxLogBytes && (turnBytes <= maxTurnBytes || logs > fewLogs);
    }

    /** @param syncsTogether whether one call syncs many files. In a large turn, the journal then pays only for batches of half the size */
    public boolean takes(long logBytes, long turnBytes, int logs, boolean syncsTogether) {
        return takes(syncsTogether && turnBytes > maxTurnBytes ? 2 * logBytes : logBytes, turnBytes, logs);
    }
}
