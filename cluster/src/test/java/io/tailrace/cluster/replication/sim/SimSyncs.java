// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication.sim;

/** The syncs of one start of a node: one at a time, each covering what was written before it began. */
final class SimSyncs {

    private static final long DEFERRED_MS = 100;

    private final SimProcess node;
    private final SimLog log;
    private final Runnable onSynced;
    private boolean syncing;
    private boolean deferred;

    SimSyncs(SimProcess node, SimLog log, Runnable onSynced) {
        this.node = node;
        this.log = log;
        this.onSynced = onSynced;
    }

    /** @param late whether the sync is put off, as on a late follower */
    void sync(boolean late) {
        if (syncing || log.durableEndOffset() == log.logEndOffset()) {
            return;
        }
        if (!late) {
            begin();
        } else if (!deferred) {
            deferred = true;
            node.after(DEFERRED_MS, () -> {
                deferred = false;
                sync(false);
            });
        }
    }

    private void begin() {
        syncing = true;
        long end = log.logEndOffset();
        int cuts = log.cuts();
        node.after(node.cluster.disk().nextInt(12), () -> {
            syncing = false;
            log.syncedTo(end, cuts);
            onSynced.run();
        });
    }
}
