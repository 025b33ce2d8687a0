// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.journal;

/**
 * Decides when small appends should bypass the journal, because so many of them share a sync that writing them twice costs
 * more than syncing their segments. A round is all writes between two syncs. Rounds grow with the load and with the
 * duration of a sync, so their sizes reflect the disk, and no clock is needed.
 *
 * <p>The decision changes only after the other way would have saved a quarter of a journal file. Neither one stall of the
 * disk nor a load near the break-even point makes it alternate.
 */
public final class JournalBypass {

    /** The bypass is switched on or off once {@link #missedSaving} reaches a journal file's size divided by this. */
    private static final int SAVING_DIVISOR = 4;

    /** The minimum number of syncs before the bypass is switched on or off again. */
    private static final int MIN_ROUNDS = 8;

    private final JournalPolicy policy;
    private boolean isOn;

    /** The bytes that switching the bypass would have saved in recent rounds. It is never negative. */
    private long missedSaving;

    private long round;
    private long smallBytes;
    private int smallLogs;
    private boolean hasLarge;

    public JournalBypass(JournalPolicy policy) {
        this.policy = policy;
    }

    /** Returns true while all appends bypass the journal. */
    public boolean isOn() {
        return isOn;
    }

    /** Returns the number of the current round. */
    public long round() {
        return round;
    }

    /**
     * Counts an append that is small enough for the journal, whichever way it goes.
     *
     * @param isFirst true if it is the first such append of its log in this round
     */
    public void addSmall(int bytes, boolean isFirst) {
        smallBytes += bytes;
        smallLogs += isFirst ? 1 : 0;
    }

    /** Records that this round syncs a segment in any case. */
    public void addLarge() {
        hasLarge = true;
    }

    /** Ends the round when its sync starts, and decides for the next rounds. */
    public void endRound(boolean syncsTogether) {
        if (smallLogs > 0) {
            long saving = policy.directSaving(smallBytes, smallLogs, hasLarge, syncsTogether);
            long needed = policy.fileBytes() / SAVING_DIVISOR;
            missedSaving = Math.max(0, missedSaving + Math.min(isOn ? -saving : saving, needed / MIN_ROUNDS));
            if (missedSaving >= needed) {
                isOn = !isOn;
                missedSaving = 0;
            }
        }
        round++;
        smallBytes = 0;
        smallLogs = 0;
        hasLarge = false;
    }
}
