// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.coordinator.CoordinatorEvent;
import io.tailrace.cluster.coordinator.CoordinatorHarness;
import io.tailrace.cluster.coordinator.UndoJournal;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Message;

/** The groups of one partition: classic ones alone, or whatever kinds the machine is made of. */
public class GroupHarness extends CoordinatorHarness<GroupRequest, GroupAnswer, GroupFollowUp> {

    private final Function<UndoJournal, GroupMachine> machines;

    public GroupHarness(GroupSettings rules) {
        this(journal -> new GroupMachine(rules, journal, List.of()));
    }

    public GroupHarness(Function<UndoJournal, GroupMachine> machines) {
        this(machines, List.of(), 1_000_000);
    }

    private GroupHarness(Function<UndoJournal, GroupMachine> machines, List<CoordinatorEvent.Entry> log, long nowMs) {
        super(GroupRecordTypes.codec(), machines, log, nowMs);
        this.machines = machines;
    }

    @Override
    protected GroupHarness over(List<CoordinatorEvent.Entry> log, long nowMs) {
        return new GroupHarness(machines, log, nowMs);
    }

    @Override
    public GroupHarness successor() {
        return (GroupHarness) super.successor();
    }

    /** Sends a request of Kafka's protocol, and returns the response that comes at once. */
    public <R extends Message> R call(GroupRequest request, Class<R> type) {
        return response(send(request), type);
    }

    /** The response to a request of Kafka's protocol that was sent. */
    public <R extends Message> R response(long ticket, Class<R> type) {
        return type.cast(answer(ticket, KafkaResponse.class).message());
    }

    public GroupMachine machine() {
        return (GroupMachine) state();
    }

    public long retentionMs() {
        return GroupSettings.DEFAULT.offsetsRetentionMs();
    }

    /** Lets time pass, with heartbeats at half of the shortest session timeout that the tests use. */
    public void advanceWhile(long durationMs, Runnable heartbeat) {
        for (long ms = 0; ms < durationMs; ms += 15_000) {
            advance(15_000);
            heartbeat.run();
        }
    }

    /** Asserts that this coordinator, and one that takes over halfway, keep the offsets for one retention period. */
    public void assertOffsetsAreRetainedFromNow(String groupId) {
        long marginMs = 2 * GroupSettings.DEFAULT.expiryCheckMs();
        advance(retentionMs() / 2);
        for (GroupHarness coordinator : List.of(successor(), this)) {
            coordinator.advance(retentionMs() / 2 - marginMs);
            assertThat(coordinator.machine().offsets().partitions(groupId)).isNotEmpty();
            coordinator.advance(2 * marginMs);
            assertThat(coordinator.machine().offsets().partitions(groupId)).isEmpty();
        }
    }

    @Override
    public String replicated() {
        return machine().groups().sorted() + " " + machine().offsets();
    }
}
