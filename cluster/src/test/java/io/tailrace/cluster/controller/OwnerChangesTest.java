// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest.ChangeOwners;
import io.tailrace.cluster.metadata.ControllerRequest.OwnerChange;
import io.tailrace.cluster.metadata.Owners;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

final class OwnerChangesTest {

    private final Draft draft = new Draft(ClusterImage.empty(""));

    private Errors ask(OwnerChange... changes) {
        return OwnerChanges.decide(new ChangeOwners(List.of(changes)), draft).error();
    }

    @Test
    void onlyOneOfTwoRunsGetsAnObject() {
        OwnerChange first = new OwnerChange("topic a", "", "shop");
        assertThat(ask(first)).isEqualTo(Errors.NONE);
        assertThat(ask(first)).isEqualTo(Errors.NONE);
        assertThat(ask(new OwnerChange("topic b", "", "mail"), new OwnerChange("topic a", "", "mail")))
                .isEqualTo(Errors.INVALID_UPDATE_VERSION);
        assertThat(Owners.all(draft.image())).containsExactly(Map.entry("topic a", "shop"));
    }

    @Test
    void atTheLimitOwnershipsCanOnlyEnd() {
        String large = "x".repeat((int) (OwnerChanges.MAX_BYTES / 32));
        for (int i = 0; i < 31; i++) {
            assertThat(ask(new OwnerChange("topic " + i, "", large))).isEqualTo(Errors.NONE);
        }
        assertThat(ask(new OwnerChange("topic more", "", large))).isEqualTo(Errors.POLICY_VIOLATION);
        assertThat(ask(new OwnerChange("topic 0", large, ""))).isEqualTo(Errors.NONE);
        assertThat(ask(new OwnerChange("topic more", "", large))).isEqualTo(Errors.NONE);
    }
}
