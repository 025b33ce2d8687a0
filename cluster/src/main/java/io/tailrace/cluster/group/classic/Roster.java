// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The members of a group in a protocol-neutral form, for the migration between the classic and the consumer protocol.
 *
 * @param generation the classic generation, or the group epoch of a consumer group
 * @param protocolName the assignor chosen for this generation; null if there is none yet
 */
public record Roster(int generation, @Nullable String protocolName, List<Member> members) {

    public Roster {
        members = List.copyOf(members);
    }

    /**
     * One member.
     *
     * @param protocols with its subscription in the format of the consumer's embedded protocol; at least one
     * @param assignment in that format too; empty bytes for none
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Member(
            String memberId,
            @Nullable String instanceId,
            String clientId,
            String clientHost,
            List<ClassicProtocol> protocols,
            int sessionTimeoutMs,
            int rebalanceTimeoutMs,
            byte[] assignment) {

        /** Returns the subscription for this protocol, or for the first one if the member does not know it. */
        public byte[] subscription(@Nullable String protocol) {
            return protocols.stream()
                    .filter(known -> known.name().equals(protocol))
                    .findFirst()
                    .orElseGet(() -> protocols.get(0))
                    .metadata();
        }
    }
}
