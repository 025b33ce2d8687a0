// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.leader.FollowerInfo;

/**
 * Tells a leader which of its followers have finished joining. Ratis (3.3.0) never notes that for an observer, and
 * forgets it when it restarts the sender of any member. Each later join would then wait for these members, even for dead
 * ones. If that join failed, the leader would stop sending to them for the rest of its term.
 *
 * <p>A new leader counts all members as joined in the same way. Commits do not depend on it. Thread-safe.
 */
final class JoiningMembers {

    private static final Method CATCH_UP = findCatchUp();

    private final Map<Integer, FollowerInfo> joining = new ConcurrentHashMap<>();

    /** Registers the state that this node, as the leader, keeps of a follower. */
    void add(FollowerInfo follower, RaftConfiguration members) {
        if (!markIfMember(follower, members)) {
            joining.put(QuorumConfig.Voter.nodeIdOf(follower.getId().toString()), follower);
        }
    }

    /** Marks the followers that have become members. Call this before each change of the members. */
    void settle(RaftConfiguration members) {
        joining.values().removeIf(follower -> markIfMember(follower, members));
    }

    private static boolean markIfMember(FollowerInfo follower, RaftConfiguration members) {
        if (members.getPeer(follower.getId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER) == null) {
            return false;
        }
        try {
            CATCH_UP.invoke(follower);
            return true;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot mark " + follower.getId() + " as a member", e);
        }
    }

    private static Method findCatchUp() {
        try {
            Method method = Class.forName("org.apache.ratis.server.impl.FollowerInfoImpl")
                    .getDeclaredMethod("catchUp");
            method.setAccessible(true);
            return method;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis is not supported", e);
        }
    }
}
