// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.PartitionKey;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class BackupHoldTest {
    private static final PartitionKey KEY = new PartitionKey(Uuid.ONE_UUID, "t", 0);
    private static final long WAIT_MS = BackupHold.MAX_WAIT_MS;

    private final BackupHold hold = new BackupHold();

    @Test
    void aBackupThatKeepsUpIsAlwaysWaitedFor() {
        for (int round = 0; round < 10; round++) {
            assertThat(hold.neededFrom(KEY, 10L * round + 10, 10L * round, round * WAIT_MS))
                    .isEqualTo(10L * round);
        }
        assertThat(hold.neededFrom(KEY, 100, 100, 10 * WAIT_MS)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aBackupThatHasStoppedDelaysEachRecordByAtMostTwoWaits() {
        assertThat(hold.neededFrom(KEY, 10, 0, 0)).isZero();
        assertThat(hold.neededFrom(KEY, 20, 0, WAIT_MS - 1)).isZero();
        assertThat(hold.neededFrom(KEY, 30, 0, WAIT_MS)).isEqualTo(10);
        assertThat(hold.neededFrom(KEY, 40, 0, 2 * WAIT_MS)).isEqualTo(30);
    }
}
