// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.Turn;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The common part of the consumer, streams and share protocols: applies records to their groups, and starts the timers after a load.
 *
 * @param <G> the class of the groups
 */
public abstract class ModernKind<G extends ModernGroup<?, ?>> implements GroupKind {

    protected final GroupTable groups;
    protected final MemberChecks members;
    private final Class<G> groupClass;

    protected ModernKind(Class<G> groupClass, GroupTable groups, MemberChecks members) {
        this.groupClass = groupClass;
        this.groups = groups;
        this.members = members;
    }

    /** Returns the group id in a record's key, or empty if the record belongs to another protocol. */
    protected abstract Optional<String> groupOf(ApiMessage recordKey);

    protected abstract G newGroup(String groupId);

    /** Applies a record that has a value. */
    protected abstract void put(G group, ApiMessage recordKey, ApiMessage recordValue);

    /** Applies a tombstone. */
    protected abstract void remove(G group, ApiMessage recordKey);

    /** Starts the timers of all members, as if each had just sent a heartbeat. */
    protected abstract void startTimers(G group, Turn<GroupAnswer, GroupFollowUp> turn);

    protected final Optional<G> find(String groupId) {
        return groups.find(groupId, groupClass);
    }

    /** Returns the error for an id that names no group of this protocol. */
    protected final Refusal notFound(String groupId) {
        return members.notFound(groupId, groups.get(groupId));
    }

    @Override
    public final boolean owns(ApiMessage recordKey) {
        return groupOf(recordKey).isPresent();
    }

    @Override
    public final void apply(CoordinatorRecord record) {
        String groupId = groupOf(record.key()).orElseThrow();
        if (record.value() == null) {
            find(groupId).ifPresent(group -> remove(group, record.key()));
        } else {
            put(groups.findOrCreate(groupId, groupClass, this::newGroup), record.key(), record.value());
        }
    }

    @Override
    public final void onLoaded(Turn<GroupAnswer, GroupFollowUp> turn) {
        for (Group group : groups.sorted()) {
            if (groupClass.isInstance(group)) {
                startTimers(groupClass.cast(group), turn);
            }
        }
    }
}
