// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.ArrayList;
import java.util.List;

/**
 * The leader's side of one follower's fetch session. While a partition has no new data, its {@link LeaderReplica}
 * remembers the follower's fetch position. When data arrives, the position is added here, so that the next response to
 * the follower includes that partition.
 *
 * @param <P> the host's handle for a fetch position
 */
public final class FollowerSession<P> {

    private final long brokerEpoch;
    private final long id;
    private int lastNumber;
    private List<P> answerable = new ArrayList<>();

    FollowerSession(long brokerEpoch, long id) {
        this.brokerEpoch = brokerEpoch;
        this.id = id;
    }

    boolean isOlderThan(long otherEpoch, long otherId) {
        return brokerEpoch < otherEpoch || (brokerEpoch == otherEpoch && id < otherId);
    }

    /** Accepts a fetch and returns true if it is the next one of this session. */
    boolean accept(long epoch, FetchNumber fetch) {
        if (epoch != brokerEpoch || fetch.session() != id || fetch.number() != lastNumber + 1) {
            return false;
        }
        lastNumber = fetch.number();
        return true;
    }

    /** Queues a partition's fetch position for the next response, because the leader now has new data for it. */
    public void add(P position) {
        answerable.add(position);
    }

    /** Removes and returns the fetch positions that the next response must answer. */
    public List<P> takeAnswerable() {
        List<P> taken = answerable;
        answerable = new ArrayList<>();
        return taken;
    }
}
