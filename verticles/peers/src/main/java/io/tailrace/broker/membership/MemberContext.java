// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.instance.impl.DefaultNodeContext;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.Joiner;
import com.hazelcast.internal.cluster.impl.ClusterServiceImpl;
import com.hazelcast.internal.cluster.impl.TcpIpJoiner;
import java.lang.reflect.Field;

/**
 * Repairs a race in the join of Hazelcast 5.7. After a round without success, the joiner clears the master's address,
 * even if the join has completed meanwhile. The member then fails on each heartbeat, until it has suspected all others
 * and merged with them again, a minute later.
 */
class MemberContext extends DefaultNodeContext {

    @Override
    public Joiner createJoiner(Node node) {
        return new TcpIpJoiner(node) {
            @Override
            public void doJoin() {
                super.doJoin();
                restoreMaster(clusterService);
            }
        };
    }

    /** The oldest member is the master. Hazelcast's own setter rejects a joined member that has none. */
    private static void restoreMaster(ClusterServiceImpl cluster) {
        if (!cluster.isJoined() || cluster.getMasterAddress() != null) {
            return;
        }
        try {
            Field master = ClusterServiceImpl.class.getDeclaredField("masterAddress");
            master.setAccessible(true);
            master.set(cluster, cluster.getMembers().iterator().next().getAddress());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot restore the address of Hazelcast's master", e);
        }
    }
}
