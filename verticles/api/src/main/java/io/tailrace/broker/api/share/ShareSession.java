// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.protocol.time.SteadyClock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/**
 * The session of one member of a share group on this node. A member has at most one request in flight; the lock guards against
 * clients that send more.
 */
final class ShareSession {

    /** A partition, identified by topic id as in requests. */
    record Target(Uuid topicId, int partition) {}

    private static final long STALE_MS = 60_000;

    private final Set<Target> targets = new LinkedHashSet<>();
    private final long connectionId;
    private int nextEpoch = 1;
    private long usedMs = SteadyClock.nowMs();

    /**
     * @param connectionId the session ends when this connection closes
     */
    ShareSession(long connectionId) {
        this.connectionId = connectionId;
    }

    long connectionId() {
        return connectionId;
    }

    /** Accepts a request if it has the expected epoch. The epoch wraps around to 1, because 0 opens a session. */
    synchronized boolean advance(int epoch) {
        usedMs = SteadyClock.nowMs();
        if (epoch != nextEpoch) {
            return false;
        }
        nextEpoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
        return true;
    }

    /**
     * Returns true for a browser's session that has long been unused, because the browser's node may have failed
     * silently. The browser reopens it if needed.
     */
    synchronized boolean isStale(long nowMs) {
        return connectionId < 0 && nowMs - usedMs > STALE_MS;
    }

    /** Adds and removes partitions. Returns those that are new to the session. */
    synchronized List<Target> update(Collection<Target> added, Collection<Target> forgotten) {
        List<Target> joined = added.stream().filter(targets::add).toList();
        targets.removeAll(forgotten);
        return joined.stream().filter(targets::contains).toList();
    }

    synchronized int size() {
        return targets.size();
    }

    /** Returns the partitions, rotated for each request, because the first one gets the largest share of a response. */
    synchronized List<Target> targets() {
        List<Target> turned = new ArrayList<>(targets);
        if (!turned.isEmpty()) {
            Collections.rotate(turned, -(nextEpoch % turned.size()));
        }
        return turned;
    }
}
