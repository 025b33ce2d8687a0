// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.controller.MetaProperties;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeNumberTest {

    @TempDir
    private Path dir;

    @Test
    void isTheNumberThatThePlatformGave() throws IOException {
        assertThat(find("tailrace-0")).as("Kubernetes").hasValue(0);
        assertThat(find("tailrace-3.tailrace.default.svc.cluster.local")).hasValue(3);
        assertThat(find("3192b7bc3998", "demo-tailrace-4.demo_default"))
                .as("Compose")
                .hasValue(4);
        assertThat(find("3192b7bc3998", "demo_tailrace_12.demo_default")).hasValue(12);
        assertThat(find("3192b7bc3998", "tailrace.3.x1y2z3.demo_default"))
                .as("Swarm")
                .hasValue(3);
        assertThat(find("laptop", "laptop.example.org")).isEmpty();
        assertThat(find("laptop")).isEmpty();
    }

    /** A container that is made anew may have another number. */
    @Test
    void keepsTheIdThatTheDataDirectoryStores() throws IOException {
        MetaProperties.claim(List.of(dir), 7, Optional.empty());
        assertThat(find("tailrace-3")).hasValue(7);
        assertThat(BrokerConfig.of(Map.of("node.id", "-1", "log.dirs", dir.toString()))
                        .node()
                        .id())
                .isEqualTo(7);
    }

    @Test
    void isAnotherForNodesWithoutStorage() throws IOException {
        assertThat(find(false, "tailrace-edge-3")).hasValue(1003);
        assertThat(find(false, "laptop")).isEmpty();
    }

    private OptionalInt find(String host, String... inDns) throws IOException {
        return find(true, host, inDns);
    }

    private OptionalInt find(boolean stores, String host, String... inDns) throws IOException {
        return NodeNumber.find(List.of(dir), stores, new NodeNumber.Names() {
            @Override
            public String ofHost() {
                return host;
            }

            @Override
            public List<String> inDns() {
                return List.of(inDns);
            }
        });
    }
}
