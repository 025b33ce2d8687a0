// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.group.ModernGroup;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One member of a streams group: a thread of an instance of the application. */
record StreamsMember(String memberId, MemberMetadata metadata, TaskAssignment assignment)
        implements ModernGroup.Member {

    @Override
    public int memberEpoch() {
        return assignment.memberEpoch();
    }

    @Override
    public int previousEpoch() {
        return assignment.previousEpoch();
    }

    @Override
    public Set<TaskId> assigned() {
        return assignment.assigned().keySet();
    }

    @Override
    public boolean hasUnknownState() {
        return assignment.state() == TaskAssignment.State.UNKNOWN;
    }

    @Override
    public @Nullable String instanceId() {
        return metadata.instanceId();
    }

    @Override
    public boolean isSettledIn(int targetEpoch) {
        return assignment.settledIn(targetEpoch);
    }

    StreamsMember with(TaskAssignment next) {
        return new StreamsMember(memberId, metadata, next);
    }
}
