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
    record HeartbeatSucceeded(int epoch, long intervalMs, @Nullable Set<Integer> assigned) implements MemberEvent {}

    /** The coordinator lookup has failed, or the coordinator has rejected a heartbeat. */
    record Refused(Errors error) implements MemberEvent {}

    /** The timer of {@link MemberEffect.BeatLater} has fired: the next heartbeat is due. */
    record BeatDue() implements MemberEvent {}

    /** The timer of {@link MemberEffect.FindLater} has fired: the next coordinator lookup is due. */
    record FindDue() implements MemberEvent {}

    /** The client has released revoked partitions. */
    record Released(Set<Integer> partitions) implements MemberEvent {}

    /** The client's time for releasing these revoked partitions has expired. */
    record ReleaseDue(Set<Integer> partitions) implements MemberEvent {}

    /** The client has unsubscribed or disconnected. */
    record Closed() implements MemberEvent {}
}
