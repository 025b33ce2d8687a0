// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class CoreSplitTest {

    private static final Set<Integer> FOUR = new TreeSet<>(Set.of(0, 1, 4, 5));

    @Test
    void givesTheBrokersHalfOfTheCores() {
        CoreSplit split = CoreSplit.of("", FOUR);
        assertThat(split.prefix()).isEqualTo(List.of("taskset", "-c", "0,1"));
        assertThat(split.load()).isEqualTo("4,5");
    }

    @Test
    void givesTheBrokersTheRequestedCores() {
        assertThat(CoreSplit.of("1,4-5", FOUR).load()).isEqualTo("0");
        assertThatThrownBy(() -> CoreSplit.of("0,1,4,5", FOUR)).hasMessageContaining("the load needs one too");
        assertThatThrownBy(() -> CoreSplit.of("7", FOUR)).hasMessageContaining("there are 0,1,4,5");
        assertThatThrownBy(() -> CoreSplit.of("two", FOUR)).hasMessageContaining("not a list of cores");
    }

    @Test
    void tiesNothingWhereThereIsOneCore() {
        CoreSplit split = CoreSplit.of("", Set.of(0));
        assertThat(split.prefix()).isEmpty();
        assertThat(split.description()).contains("no CPU pinning");
    }
}
