// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import com.hazelcast.cluster.Member;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;

/**
 * This node as a member of Hazelcast, through Vert.x's own cluster manager with its maps, locks and counters. These do not hold the event bus
 * registrations; see {@link DirectMembership}.
 */
final class HazelcastMember extends HazelcastClusterManager {

    /** Receives membership changes, on any thread. */
    interface Watcher {

        /** A member is present. It may be called again for a known member. */
        void seen(Member member);

        void lost(Member member);
    }

    private final Watcher watcher;

    HazelcastMember(HazelcastInstance joined, Watcher watcher) {
        super(joined);
        this.watcher = watcher;
    }

    /** Starts watching the members. */
    Future<?> begin(Vertx vertx) {
        init(vertx);
        Promise<Void> joined = Promise.promise();
        join(joined);
        return joined.future().map(done -> {
            reportMembers();
            return this;
        });
    }

    private void reportMembers() {
        getHazelcastInstance().getCluster().getMembers().forEach(watcher::seen);
    }

    /** Stops watching. The caller shuts the instance down. */
    Future<Void> end() {
        Promise<Void> left = Promise.promise();
        leave(left);
        return left.future();
    }

    @Override
    public void memberAdded(MembershipEvent event) {
        watcher.seen(event.getMember());
    }

    @Override
    public void memberRemoved(MembershipEvent event) {
        watcher.lost(event.getMember());
    }

    @Override
    public void stateChanged(LifecycleEvent event) {
        // After a merge, Hazelcast sends no events for the members that were already there.
        if (event.getState() == LifecycleEvent.LifecycleState.MERGED) {
            reportMembers();
        }
    }
}
