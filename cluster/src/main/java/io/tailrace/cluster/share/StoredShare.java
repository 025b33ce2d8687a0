// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import io.tailrace.cluster.share.SavedShare.StateBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * The share coordinator's state for one group and partition.
 *
 * @param snapshotEpoch incremented with each write
 * @param stateEpoch the epoch of the last initialization
 * @param leaderEpoch the epoch of the last leader that read or wrote the state, or -1
 */
record StoredShare(int snapshotEpoch, int stateEpoch, int leaderEpoch, long createdMs, SavedShare saved) {

    StoredShare with(int leader, SavedShare next) {
        return new StoredShare(snapshotEpoch + 1, stateEpoch, Math.max(leaderEpoch, leader), createdMs, next);
    }

    /** Returns the saved state merged with an update. An update with start offset -1 keeps the start offset. */
    SavedShare updated(SavedShare update) {
        long start = Math.max(saved.startOffset(), update.startOffset());
        if (start == SavedShare.UNDECIDED) {
            return saved;
        }
        List<StateBatch> all = new ArrayList<>(saved.batches());
        all.addAll(update.batches());
        SharePartition merged = new SharePartition(new SavedShare(start, 0, all));
        merged.markLetters(update.letterMark());
        return merged.save();
    }
}
