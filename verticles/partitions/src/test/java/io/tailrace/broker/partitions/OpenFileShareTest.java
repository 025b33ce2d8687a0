// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.ShardLogConfig;
import org.junit.jupiter.api.Test;

class OpenFileShareTest {

    @Test
    void shardsShareAQuarterOfTheOpenFileLimit() {
        assertThat(OpenFileShare.ofShard(20_000, 2)).isEqualTo(2_500);
    }

    @Test
    void manyShardsStayWithinTheShareOfASmallLimit() {
        assertThat(OpenFileShare.ofShard(4_096, 32)).isEqualTo(32);
    }

    @Test
    void anUnknownLimitLeavesTheDefault() {
        assertThat(OpenFileShare.ofShard(-1, 4)).isEqualTo(ShardLogConfig.DEFAULT_MAX_OPEN_FILES);
    }

    @Test
    void anUnlimitedProcessStillClosesFiles() {
        assertThat(OpenFileShare.ofShard(Long.MAX_VALUE, 1)).isEqualTo(8_192);
    }
}
