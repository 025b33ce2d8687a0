// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;

class SilentServersTest {

    @Test
    void silentServersAreReportedOnlyIfAllAreAway() throws IOException {
        int gone;
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            gone = socket.getLocalPort();
        }
        String away = "localhost:" + gone;
        assertThat(SilentServers.hint(List.of("--list", "--bootstrap-server", away)))
                .hasValueSatisfying(hint -> assertThat(hint).contains("nothing listens on " + away, "tailrace start"));
        assertThat(SilentServers.hint(List.of("--bootstrap-server=" + away))).isPresent();

        try (ServerSocket there = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String both = away + "," + there.getInetAddress().getHostAddress() + ":" + there.getLocalPort();
            assertThat(SilentServers.hint(List.of("--bootstrap-server", both))).isEmpty();
        }
        assertThat(SilentServers.hint(List.of("--list"))).isEmpty();
    }
}
