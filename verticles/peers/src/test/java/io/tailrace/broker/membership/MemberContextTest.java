// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceFactory;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.impl.AbstractJoiner;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class MemberContextTest {

    @Test
    @EnabledOnOs(OS.LINUX)
    void aMemberBindsOnlyItsAddressEvenIfNoInterfaceListsIt() throws IOException {
        int port = FreePorts.one();
        Config config = HazelcastMembership.configure(
                new MembershipConfig(1, "bound", "127.0.0.11", "127.0.0.11", port, List.of("127.0.0.11:" + port)));
        HazelcastInstance member =
                HazelcastInstanceFactory.newHazelcastInstance(config, config.getInstanceName(), new MemberContext());
        try (Socket client = new Socket("127.0.0.11", port);
                ServerSocket neighbour = new ServerSocket(port, 1, InetAddress.getByName("127.0.0.12"))) {
            assertThat(client.isConnected()).isTrue();
            assertThat(neighbour.isBound()).isTrue();
        } finally {
            member.shutdown();
        }
    }

    @Test
    void aMemberThatHasJoinedKnowsItsMaster() {
        int port = FreePorts.one();
        Config config = HazelcastMembership.configure(
                new MembershipConfig(1, "joined", "127.0.0.1", "127.0.0.1", port, List.of("127.0.0.1:" + port)));
        HazelcastInstance member =
                HazelcastInstanceFactory.newHazelcastInstance(config, config.getInstanceName(), new MemberContext());
        try {
            Node node = ((HazelcastInstanceProxy) member).getOriginal().node;
            node.getClusterService().setMasterAddressToJoin(null);
            assertThat(node.getMasterAddress())
                    .as("once Hazelcast keeps the address, MemberContext can be removed")
                    .isNull();

            ((AbstractJoiner) node.getJoiner()).doJoin();

            assertThat(node.getMasterAddress()).isEqualTo(node.getThisAddress());
        } finally {
            member.shutdown();
        }
    }
}
