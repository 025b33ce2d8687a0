// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.ArrayList;
import java.util.List;

/**
 * The leader's side of one follower's fetch session. Each {@link LeaderReplica} parks the follower's fetch position for
 * its own partition; this class collects the positions with new data until the next response.
 *
 * @param <P> the host's handle for a position
 */
public final class FollowerSession<P> {

    private final long brokerEpoch;
    private final long id;
    private int lastNumber;
    private List<P> news = new ArrayList<>();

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

    /** Adds a parked fetch position for which the leader now has new data. */
    public void add(P position) {
        news.add(position);
    }

    /** Removes and returns the positions that were added since the last call. */
    public List<P> takeNews() {
        List<P> taken = news;
        news = new ArrayList<>();
        return taken;
    }
}
