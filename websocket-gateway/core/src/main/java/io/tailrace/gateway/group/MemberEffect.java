// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.group;

import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The actions that a {@link MemberMachine} asks its caller to perform, in order. */
public sealed interface MemberEffect {

    /** Find the group's coordinator; answered by {@link MemberEvent.Found} or {@link MemberEvent.Refused}. */
    record Find() implements MemberEffect {}

    /**
     * Wait for a back-off, and then pass {@link MemberEvent.FindDue} to the machine, so that it looks up the
     * coordinator again.
     *
     * @param attempt the number of consecutive failures, from 1
     */
    record FindLater(int attempt) implements MemberEffect {}

    /**
     * Send a heartbeat; the result is {@link MemberEvent.HeartbeatSucceeded} or {@link MemberEvent.Refused}.
     *
     * @param epoch 0 to join
     * @param owned the member's partitions; null if the coordinator already knows them
     */
    record Beat(int epoch, @Nullable Set<Integer> owned) implements MemberEffect {}

    /**
     * Pass {@link MemberEvent.BeatDue} to the machine after this delay. The timer is cancelled if the machine asks for
     * a heartbeat earlier.
     */
    record BeatLater(long delayMs) implements MemberEffect {}

    /** Notify the client that the member has joined the group. This happens only once. */
    record Opened() implements MemberEffect {}

    /** Read these partitions from their committed offsets. */
    record Read(Set<Integer> partitions) implements MemberEffect {}

    /** Stop reading these partitions, ask the client to release them, and send {@link MemberEvent.ReleaseDue} after the timeout. */
    record Revoke(Set<Integer> partitions) implements MemberEffect {}

    /** Other members already own these partitions: stop reading them and notify the client. */
    record Lose(Set<Integer> partitions) implements MemberEffect {}

    /** Leave the group, without waiting for a response. */
    record Leave() implements MemberEffect {}

    /** A permanent error: notify the client and remove the subscription. The machine is closed. */
    record Fail(Errors error) implements MemberEffect {}
}
