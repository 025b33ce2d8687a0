// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.ControllerHarness;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.List;
import org.junit.jupiter.api.Test;

class WitnessesTest {

    private static final PartitionImage ALONE =
            PartitionImage.created(0, List.of(1, 2, 3, 4, 5)).withIsr(List.of(1));

    @Test
    void everyReplicaThatMayBeElectedIsAWitness() {
        PartitionImage partition = ALONE.withIsr(List.of(1, 2)).withElr(List.of(3), List.of(5));

        assertThat(Witnesses.of(partition, node -> node == 4, 3, false, 5)).containsExactly(2, 3, 4);
        assertThat(Witnesses.of(ALONE, node -> false, 1, false, 5)).isEmpty();
        assertThat(Witnesses.of(ALONE, node -> false, 1, true, 5)).containsExactly(2, 3, 4, 5);
    }

    @Test
    void anEligibleReplicaIsNoWitnessIfItCannotCommitWithoutTheIsr() {
        PartitionImage pair =
                PartitionImage.created(0, List.of(1, 2)).withIsr(List.of(1)).withElr(List.of(2), List.of());

        assertThat(Witnesses.of(pair, node -> false, 2, false, 2)).isEmpty();
        assertThat(Witnesses.of(pair, node -> false, 2, false, 3)).containsExactly(2);
    }

    @Test
    void aNodeKeepsItsClientsOnlyIfMostNodesHaveNoLeaseEither() {
        ClusterImage three = ControllerHarness.leadingThree().published();

        assertThat(Witnesses.isLossShared(1, three, List.of(false))).isTrue();
        assertThat(Witnesses.isLossShared(1, three, List.of())).isFalse();
        assertThat(Witnesses.isLossShared(1, three, List.of(false, true))).isFalse();
    }
}
