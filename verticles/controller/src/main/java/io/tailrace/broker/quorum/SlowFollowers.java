// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.server.leader.FollowerInfo;

/**
 * Keeps a leader in its role while its followers wait for their disks. Ratis (3.3.0) sends a follower one request at a
 * time, so it takes a slow write for silence, and steps down. Nobody could be elected before the disks return, and all
 * leases would end meanwhile.
 *
 * <p>Safety does not depend on this class: a commit still needs the real responses. Thread-safe.
 */
final class SlowFollowers {

    private final Map<Integer, FollowerInfo> followers = new ConcurrentHashMap<>();
    private final Set<Integer> writing = ConcurrentHashMap.newKeySet();

    /** Registers the state that this node, as the leader, keeps of a follower. */
    void add(FollowerInfo follower) {
        followers.put(QuorumConfig.Voter.nodeIdOf(follower.getId().toString()), follower);
    }

    /** Called before entries are sent to a follower. */
    void beginWrite(int nodeId) {
        writing.add(nodeId);
    }

    void endWrite(int nodeId) {
        writing.remove(nodeId);
    }

    /** Counts a sign of life as a response, but only during a write. Otherwise it would postpone the next heartbeat. */
    void responds(int nodeId) {
        FollowerInfo follower = followers.get(nodeId);
        if (follower != null && writing.contains(nodeId)) {
            follower.updateLastRpcResponseTime();
        }
    }
}
