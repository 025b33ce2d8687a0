// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.TimerKey;
import io.tailrace.cluster.coordinator.Turn;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * A kind of group: the extension point for protocols. {@link GroupMachine} hands each request, record, timer and
 * follow-up to one kind.
 *
 * <p><b>Which kind handles a request.</b> The kind of the group that exists under this id, if it {@linkplain #serves
 * serves} the request (a consumer group may serve classic joins, for migration); else the first kind registered that
 * serves it. In the second case, a group of another kind may already exist under the id. The chosen kind then either
 * replaces it ({@link GroupTable#put}) or returns the same error as Kafka.
 *
 * <p>The rules of {@link io.tailrace.cluster.coordinator.CoordinatorState} hold: replicated state changes in
 * {@link #apply} alone.
 */
public interface GroupKind {

    /** Returns true if this kind can handle the request. */
    boolean serves(GroupRequest request);

    /** Handles a request; see {@link io.tailrace.cluster.coordinator.CoordinatorState#decide}. */
    void decide(GroupRequest request, long ticket, Turn<GroupAnswer, GroupFollowUp> turn);

    /** Returns true if records with this key belong to this kind. */
    boolean owns(ApiMessage recordKey);

    /** Applies a record that belongs to this kind. */
    void apply(CoordinatorRecord record);

    /** Returns true if this kind set the timer. */
    boolean owns(TimerKey timer);

    default void onTimer(TimerKey timer, Turn<GroupAnswer, GroupFollowUp> turn) {}

    /** Returns true if this group protocol has registered the given write callback, and so must receive it. */
    boolean owns(GroupFollowUp followUp);

    default void onDurable(GroupFollowUp followUp, Turn<GroupAnswer, GroupFollowUp> turn) {}

    default void onRefused(GroupFollowUp followUp, Errors error, Turn<GroupAnswer, GroupFollowUp> turn) {}

    /**
     * Called after the partition's log was replayed. Rebuilds the state that is not stored in the log, and starts the
     * timers of this protocol's groups.
     */
    default void onLoaded(Turn<GroupAnswer, GroupFollowUp> turn) {}
}
