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
 * This node as a member of Hazelcast: Vert.x' own cluster manager, with its maps, locks and counters. Who listens where on the event bus is not kept in them
 * ({@link DirectMembership}).
 */
final class HazelcastMember extends HazelcastClusterManager {

    /** Who is told of members. Any thread. */
    interface Watcher {

        /** It is there; also told again of those that are known. */
        void seen(Member member);

        void lost(Member member);
    }

    private final Watcher watcher;

    HazelcastMember(HazelcastInstance joined, Watcher watcher) {
        super(joined);
        this.watcher = watcher;
    }

    /** Watches the members from now on. */
    Future<?> begin(Vertx vertx) {
        init(vertx);
        Promise<Void> joined = Promise.promise();
        join(joined);
        return joined.future().map(done -> {
            lookAround();
            return this;
        });
    }

    private void lookAround() {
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
        // Members that were there before a merge are not told of as added.
        if (event.getState() == LifecycleEvent.LifecycleState.MERGED) {
            lookAround();
        }
    }
}
