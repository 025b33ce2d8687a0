// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.nodes.StateMemory;
import io.tailrace.cluster.coordinator.Growth;
import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StateAdmissionTest {

    private final StateMemory memory = new StateMemory(StateMemory.Kind.GROUPS, MemoryAccount.fixed(1_000));
    private final StateAdmission admission = new StateAdmission(memory);

    @Test
    void rejectsNewEntriesFirstAndSteadyOnesNever() {
        memory.limitTo(0.9);
        memory.add(899);
        assertThat(admitted()).containsExactly(Growth.values());

        memory.add(1);
        assertThat(admitted()).containsExactly(Growth.NONE, Growth.WITHIN_ENTRY);

        memory.add(100);
        assertThat(admitted()).containsExactly(Growth.NONE);
        assertThat(memory.overflows()).isEqualTo(3);

        memory.add(-500);
        assertThat(admitted()).containsExactly(Growth.values());
    }

    @Test
    void keepsRoomForATakeoverAndIsNotRejectedForClientsAlone() {
        MemoryPlan plan = new MemoryPlan(256 << 20);
        StateMemory groups = new StateMemory(StateMemory.Kind.GROUPS, plan.account(MemoryUse.GROUPS));
        groups.leads(0.25);
        groups.add(10 << 20);
        assertThat(plan.usedBytes()).isEqualTo(40 << 20);

        for (MemoryUse use : List.of(MemoryUse.BROWSERS, MemoryUse.KAFKA_REQUESTS)) {
            plan.account(use).add(plan.account(use).limitBytes());
        }
        assertThat(new StateAdmission(groups).admits(() -> Growth.NEW_ENTRY)).isTrue();

        groups.add(plan.freeBytes() / 4);
        assertThat(new StateAdmission(groups).admits(() -> Growth.NEW_ENTRY)).isFalse();
    }

    private List<Growth> admitted() {
        return Arrays.stream(Growth.values())
                .filter(growth -> admission.admits(() -> growth))
                .toList();
    }
}
