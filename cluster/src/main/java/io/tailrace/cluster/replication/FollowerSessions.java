// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The newest fetch session of each follower of this node.
 *
 * @param <P> the host's handle for a fetch position
 */
public final class FollowerSessions<P> {

    private final Map<Integer, FollowerSession<P>> byFollower = new HashMap<>();

    /**
     * Returns the session of a new fetch. Null if the session is unknown or this is not its next fetch; the follower
     * must then start a new one.
     */
    public @Nullable FollowerSession<P> fetched(int followerId, long brokerEpoch, FetchNumber fetch) {
        FollowerSession<P> known = byFollower.get(followerId);
        if (!fetch.isFirst()) {
            return known != null && known.accept(brokerEpoch, fetch) ? known : null;
        }
        if (known != null && !known.isOlderThan(brokerEpoch, fetch.session())) {
            return null; // a delayed fetch of an older session
        }
        FollowerSession<P> begun = new FollowerSession<>(brokerEpoch, fetch.session());
        byFollower.put(followerId, begun);
        return begun;
    }

    /** Returns the newest session of a follower; null if it has none. */
    public @Nullable FollowerSession<P> of(int followerId) {
        return byFollower.get(followerId);
    }
}
