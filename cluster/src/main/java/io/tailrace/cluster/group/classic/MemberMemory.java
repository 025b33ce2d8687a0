// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap size of the members of classic groups. It cannot be derived from the log records, because a member
 * is written only when a rebalance completes.
 */
final class MemberMemory {

    /** The estimated heap size of a member or a pending member id, including its timer. */
    private static final int MEMBER_BYTES = 500;

    private static final int PROTOCOL_BYTES = 100;

    private final Map<String, Long> byGroup = new HashMap<>();
    private long totalBytes;

    long totalBytes() {
        return totalBytes;
    }

    /** @param group null if this id no longer names a classic group */
    void update(String groupId, @Nullable ClassicGroup group) {
        long bytes = group == null ? 0 : estimate(group);
        Long former = bytes == 0 ? byGroup.remove(groupId) : byGroup.put(groupId, bytes);
        totalBytes += bytes - (former == null ? 0 : former);
    }

    private static long estimate(ClassicGroup group) {
        long bytes = 0;
        for (String memberId : group.pendingMemberIds()) {
            bytes += MEMBER_BYTES + memberId.length();
        }
        for (ClassicMember member : group.members()) {
            // The id's length counts twice, because it begins with the client id, which is also stored separately.
            bytes += MEMBER_BYTES + 2L * member.memberId().length();
            for (ClassicProtocol protocol : member.protocols()) {
                bytes += PROTOCOL_BYTES + protocol.name().length() + protocol.metadata().length;
            }
        }
        return bytes;
    }
}
