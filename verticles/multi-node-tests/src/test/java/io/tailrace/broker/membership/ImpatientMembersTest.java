// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hazelcast.config.Config;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.internal.cluster.impl.ClusterHeartbeatManager;
import com.hazelcast.spi.properties.ClusterProperty;
import io.tailrace.broker.FreePorts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ImpatientMembersTest {

    private static final String HOST = "127.0.0.1";

    private final List<HazelcastInstance> members = new ArrayList<>();

    @AfterEach
    void end() {
        members.forEach(HazelcastInstance::shutdown);
    }

    @Test
    void memberOfAnEarlierReleaseGetsMoreHeartbeatsThanHazelcastWouldSend() throws IOException {
        List<Integer> ports = List.of(FreePorts.one(), FreePorts.one());
        Config silent = config(1, ports);
        silent.setProperty(ClusterProperty.HEARTBEAT_INTERVAL_SECONDS.getName(), "3600");
        HazelcastInstance teller = start(silent);
        ImpatientMembers served = ImpatientMembers.serve(teller);
        assertThat(served.areServed()).isFalse();

        Config earlier = config(2, ports);
        earlier.getMemberAttributeConfig().removeAttribute(ImpatientMembers.PATIENT);
        HazelcastInstance hearer = start(earlier);

        ClusterHeartbeatManager heard = ((HazelcastInstanceProxy) hearer)
                .getOriginal()
                .node
                .getClusterService()
                .getClusterHeartbeatManager();
        long firstMs = heard.getLastHeartbeatTime(teller.getCluster().getLocalMember());
        await().atMost(Duration.ofSeconds(60))
                .until(() -> heard.getLastHeartbeatTime(teller.getCluster().getLocalMember()) > firstMs);

        hearer.shutdown();
        await().atMost(Duration.ofSeconds(60)).until(() -> !served.areServed());
    }

    private HazelcastInstance start(Config config) {
        HazelcastInstance started = Hazelcast.newHazelcastInstance(config);
        members.add(started);
        return started;
    }

    private static Config config(int node, List<Integer> ports) {
        return HazelcastMembership.configure(
                new MembershipConfig(
                        node,
                        "impatient",
                        HOST,
                        HOST,
                        ports.get(node - 1),
                        ports.stream().map(port -> HOST + ":" + port).toList()),
                lost -> {});
    }
}
