// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TwoVotersWarningTest {

    private List<Integer> voters = List.of();
    private final TwoVotersWarning warning = new TwoVotersWarning(() -> voters);

    @Test
    void warnsOnceAndOnlyIfTwoVotersLast() {
        assertThat(warnings(TwoVotersWarning.CHECKS - 1, 1, 2)).isZero();
        assertThat(warnings(100, 1, 2, 3)).isZero();
        assertThat(warnings(100, 1, 2)).isOne();
    }

    private long warnings(int checks, Integer... now) {
        voters = List.of(now);
        return IntStream.range(0, checks).filter(it -> warning.check()).count();
    }
}
