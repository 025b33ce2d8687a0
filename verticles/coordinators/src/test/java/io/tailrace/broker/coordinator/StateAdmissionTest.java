// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.nodes.StateMemory;
import io.tailrace.cluster.coordinator.Growth;
import io.tailrace.cluster.memory.MemoryAccount;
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

    private List<Growth> admitted() {
        return Arrays.stream(Growth.values())
                .filter(growth -> admission.admits(() -> growth))
                .toList();
    }
}
