// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.group;

import io.tailrace.cluster.bus.GroupReply;
import io.tailrace.cluster.group.MemberDisconnected;
import io.vertx.core.Future;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the connection that each group member last used, and notifies its coordinator when that closes. The
 * coordinator then removes the member after a short grace period, instead of its session timeout. Static members are
 * exempt, and a member that sends a request in time stays.
 *
 * <p>The size is bounded by the open connections and their members. Without a grace period, nothing is tracked.
 * Thread-safe; the requests and the close of one connection come from its event loop, in order.
 */
public final class MemberConnections {

    private record Member(String groupId, String memberId) {}

    private final GroupCoordinators groups;
    private final long graceMs;
    private final Map<Long, Set<Member>> membersByConnection = new ConcurrentHashMap<>();
    private final Map<Member, Long> lastConnections = new ConcurrentHashMap<>();

    /** @param graceMs how long a member has to reconnect; 0 keeps its session timeout */
    public MemberConnections(GroupCoordinators groups, long graceMs) {
        this.groups = groups;
        this.graceMs = graceMs;
    }

    /** Registers the connection. Call this before passing a member's request to the coordinator. */
    public void asks(long connectionId) {
        if (graceMs > 0) {
            membersByConnection.computeIfAbsent(connectionId, id -> ConcurrentHashMap.newKeySet());
        }
    }

    /** Assigns the member to the connection, after the coordinator has accepted its request. */
    public void heard(long connectionId, String groupId, String memberId) {
        if (graceMs == 0) {
            return;
        }
        Member member = new Member(groupId, memberId);
        Set<Member> members = membersByConnection.get(connectionId);
        if (members == null) {
            // The connection closed while the request waited, which can take long for a join.
            report(member);
        } else if (!Long.valueOf(connectionId).equals(lastConnections.put(member, connectionId))) {
            members.add(member);
        }
    }

    /** Reports the members that last used a closed connection. */
    public void closed(long connectionId) {
        Set<Member> members = membersByConnection.remove(connectionId);
        if (members == null) {
            return;
        }
        for (Member member : members) {
            if (lastConnections.remove(member, connectionId)) {
                report(member);
            }
        }
    }

    private void report(Member member) {
        // The reply is ignored. If this node is not the coordinator, there is nothing to do.
        Future<GroupReply> unused = groups.ask(new MemberDisconnected(member.groupId(), member.memberId(), graceMs));
    }
}
