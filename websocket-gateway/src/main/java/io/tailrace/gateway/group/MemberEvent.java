// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.group;

import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The events of a {@link MemberMachine}. All partitions belong to the one subscribed topic. */
public sealed interface MemberEvent {

    /** The client has subscribed. */
    record Started() implements MemberEvent {}

    /** The coordinator was found. */
    record Found() implements MemberEvent {}

    /**
     * The response to a heartbeat.
     *
     * @param assigned the member's whole assignment; null if it has not changed
     */
    record Beaten(int epoch, long intervalMs, @Nullable Set<Integer> assigned) implements MemberEvent {}

    /** The coordinator was not found, or refused a heartbeat. */
    record Refused(Errors error) implements MemberEvent {}

    /** The time asked for by {@link MemberEffect.BeatLater} is over. */
    record BeatDue() implements MemberEvent {}

    /** The time asked for by {@link MemberEffect.FindLater} is over. */
    record FindDue() implements MemberEvent {}

    /** The client has released revoked partitions. */
    record Released(Set<Integer> partitions) implements MemberEvent {}

    /** The time for releasing these partitions has expired. */
    record ReleaseDue(Set<Integer> partitions) implements MemberEvent {}

    /** The client has unsubscribed or disconnected. */
    record Closed() implements MemberEvent {}
}
