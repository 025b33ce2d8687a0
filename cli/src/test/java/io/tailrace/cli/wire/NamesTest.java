// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class NamesTest {

    @Test
    void localhostIsTheLoopbackOfBothProtocols() throws Exception {
        assertThat(Names.resolve("localhost"))
                .hasSize(2)
                .allMatch(InetAddress::isLoopbackAddress)
                .allMatch(address -> address.getHostName().equals("localhost"));
    }

    @Test
    void anAddressIsItself() throws Exception {
        assertThat(Names.resolve("127.0.0.2")).containsExactly(InetAddress.getByName("127.0.0.2"));
    }
}
