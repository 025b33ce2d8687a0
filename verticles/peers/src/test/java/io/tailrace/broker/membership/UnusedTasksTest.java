// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

class UnusedTasksTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void nothingLooksTenTimesASecondForUnusedFutures() throws IOException {
        int port = FreePorts.one();
        HazelcastInstance member = Hazelcast.newHazelcastInstance(HazelcastMembership.configure(
                new MembershipConfig(1, "unused", "127.0.0.1", "127.0.0.1", port, List.of("127.0.0.1:" + port))));
        try {
            // While it runs it is not in the queue.
            await().atMost(TIMEOUT).until(() -> !UnusedTasks.scheduled(member).isEmpty());
            await().atMost(TIMEOUT).until(() -> {
                UnusedTasks.end(member);
                return UnusedTasks.scheduled(member).stream().allMatch(Future::isCancelled);
            });
            assertThat(member.getCluster().getMembers()).hasSize(1);
        } finally {
            member.shutdown();
        }
    }
}
