// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class FenceReasonTest {
    /** Nodes of 0.5.0 send these texts, and their files of events have them. */
    @Test
    void ranksTheReleasedTexts() {
        List<String> rising = List.of(
                "no reason",
                "the controller has lost contact with it",
                "it is silent: it hangs, is cut off, or its machine is down",
                "its disk does not respond",
                "its process has ended");
        for (int i = 1; i < rising.size(); i++) {
            assertThat(FenceReason.isMorePrecise("because " + rising.get(i), "because " + rising.get(i - 1)))
                    .as(rising.get(i))
                    .isTrue();
        }
    }
}
