// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.ClientOptions;
import io.tailrace.client.TailraceClient;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The forms of bootstrap addresses, and the choice among them. */
class AddressesTest extends InMemoryFixture {

    @Test
    void anAddressMayStartWithTheNameOfAListener() {
        write("pen");
        TailraceClient other = TailraceClient.create(vertx, ClientOptions.of("PLAINTEXT://" + address()));
        assertThat(await(other.admin().topics())).contains(orders);
    }

    @Test
    void aBrokerThatHangsDoesNotHoldUpTheNextAddress() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))) {
            write("pen");
            TailraceClient other = TailraceClient.create(
                    vertx,
                    ClientOptions.of("127.0.0.1:" + silent.getLocalPort() + "," + address())
                            .withRequestTimeout(Duration.ofHours(1)));
            assertThat(await(other.admin().topics())).contains(orders);
        }
    }
}
