// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.memory.MemoryAccount;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Small rules that need no socket. */
final class ListenerLimitsTest {

    @Test
    void countsConnectionsInAllAndByAddress() {
        ConnectionLimits rules = new ConnectionLimits(3, 2, Map.of("10.0.0.9", 0), 1, 1, 1);
        ConnectionCounts counts = new ConnectionCounts(MemoryAccount.fixed(1 << 20));

        assertThat(counts.open("A", "10.0.0.1", rules)).isEmpty();
        assertThat(counts.open("A", "10.0.0.1", rules)).isEmpty();
        assertThat(counts.open("A", "10.0.0.1", rules)).isPresent();
        assertThat(counts.open("A", "10.0.0.9", rules)).isPresent();
        assertThat(counts.open("A", "10.0.0.2", rules)).isEmpty();
        assertThat(counts.open("A", "10.0.0.3", rules)).isPresent();
        counts.close("A", "10.0.0.1");
        assertThat(counts.open("A", "10.0.0.3", rules)).isEmpty();
        assertThat(counts.total()).isEqualTo(3);
    }

    @Test
    void passesOverConnectionsAtRestAsLongAsTheirIdleTimeAllows() {
        assertThat(LoopConnections.passes(600_000)).isEqualTo(20);
        assertThat(LoopConnections.passes(60_000)).isEqualTo(6);
        assertThat(LoopConnections.passes(100)).isEqualTo(1);
    }

    @Test
    void keepsTheShareOfTheLogsAndASixteenthOfTheDescriptors() {
        DescriptorReserve reserve = new DescriptorReserve(4096);

        assertThat(reserve.isTouchedBy(2815)).isFalse();
        assertThat(reserve.problems()).isEmpty();
        assertThat(reserve.isTouchedBy(2816)).isTrue();
        assertThat(reserve.problems()).containsExactly(reserve.reason());
        assertThat(new DescriptorReserve(Integer.MAX_VALUE).isTouchedBy(1 << 20))
                .isFalse();
    }

    @Test
    void writesSoManyLinesInWindowAndCountsTheRest() {
        LogLimiter limiter = new LogLimiter(2);

        assertThat(limiter.allows(0)).isTrue();
        assertThat(limiter.allows(999)).isTrue();
        assertThat(limiter.allows(999)).isFalse();
        assertThat(limiter.allows(999)).isFalse();
        assertThat(limiter.allows(1000)).isTrue();
        assertThat(limiter.takeSuppressed()).isEqualTo(2);
        assertThat(limiter.takeSuppressed()).isZero();
    }

    @Test
    void readsOnlyWhenNoReasonIsLeft() {
        ReadPauses gate = new ReadPauses();
        assertThat(gate.set(ReadPauses.Reason.BUSY, true)).isTrue();
        assertThat(gate.set(ReadPauses.Reason.BUSY, true)).isFalse();
        gate.set(ReadPauses.Reason.BUDGET, true);
        gate.set(ReadPauses.Reason.BUSY, false);
        assertThat(gate.isOpen()).isFalse();
        gate.set(ReadPauses.Reason.BUDGET, false);
        assertThat(gate.isOpen()).isTrue();
    }
}
