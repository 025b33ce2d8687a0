// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import io.tailrace.support.FreePorts;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("cluster")
class HungMemberTest {

    private static final String HOST = "127.0.0.1";

    @Test
    void membersFindEachOtherWhileAnotherHangs() throws Exception {
        List<Integer> ports = List.of(FreePorts.one(), FreePorts.one(), FreePorts.one());
        List<String> members = ports.stream().map(port -> HOST + ":" + port).toList();
        List<HazelcastInstance> alive = new ArrayList<>();
        alive.add(start(1, ports.get(0), members).get(60, TimeUnit.SECONDS));
        // Its system takes connections for it, and it says nothing.
        try (ServerSocket hung = new ServerSocket(ports.get(1), 50, InetAddress.getByName(HOST))) {
            alive.add(start(2, ports.get(2), members).get(60, TimeUnit.SECONDS));
            assertThat(hung.isBound()).isTrue();
            assertThat(alive).allMatch(it -> it.getCluster().getMembers().size() == 2);
        } finally {
            alive.forEach(HazelcastInstance::shutdown);
        }
    }

    private static CompletableFuture<HazelcastInstance> start(int node, int port, List<String> members) {
        MembershipConfig config = new MembershipConfig(node, "hung", HOST, HOST, port, members);
        return CompletableFuture.supplyAsync(
                () -> Hazelcast.newHazelcastInstance(HazelcastMembership.configure(config)),
                task -> new Thread(task).start());
    }
}
