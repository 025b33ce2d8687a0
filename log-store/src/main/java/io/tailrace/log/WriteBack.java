// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.StorageException;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Writes busy logs to disk in small pieces, for topics that do not sync every batch, and syncs producer snapshots.
 *
 * <p>Otherwise the kernel would write half a minute of their data at once, and the syncs of all other topics would wait
 * for that. A write-back does not advance the log's durable end offset.
 */
final class WriteBack {

    /** The number of dirty bytes in a log that triggers a write-back. A disk writes that much in a few milliseconds. */
    static final int PIECE_BYTES = 4 << 20;

    private final Set<PartitionLog> due = new LinkedHashSet<>(0);
    private final Set<PartitionLog> snapshots = new LinkedHashSet<>(0);

    /** Queues the log's newest producer snapshot for a sync. */
    void snapshotWritten(PartitionLog log) {
        snapshots.add(log);
    }

    /**
     * Counts bytes that were written to a log without a sync, and queues the log for a write-back once it has enough of
     * them.
     */
    void written(PartitionLog log, int bytes) {
        if (log.state().syncs().addDirtyBytes(bytes) >= PIECE_BYTES) {
            due.add(log);
        }
    }

    /**
     * Adds the queued snapshots to the background sync, and the files of the log that has waited longest. It takes only one log,
     * so that other syncs can run in between.
     */
    void addTo(SyncTicket ticket) {
        snapshots.forEach(log -> log.tickets().collectSnapshot(ticket));
        snapshots.clear();
        Iterator<PartitionLog> logs = due.iterator();
        if (!logs.hasNext()) {
            return;
        }
        LogState log = logs.next().state();
        logs.remove();
        log.syncs().clearDirtyBytes();
        if (log.fault() == null && log.inMemory() != null) {
            try {
                log.tickets().unsynced().shareWith(ticket.files(log.logDir()));
            } catch (StorageException e) {
                log.fail(e);
            }
        }
    }
}
