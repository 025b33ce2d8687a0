// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SubscriberTest {

    private static final class SilentServer implements PushServer, PushServer.Protocol {

        @Override
        public ClientSocket.Endpoint endpoint() {
            return new ClientSocket.Endpoint(new InetSocketAddress(0), "", null);
        }

        @Override
        public Protocol protocol(Subscriber subscriber) {
            return this;
        }

        @Override
        public void publish(List<Message> batch) {}

        @Override
        public void onOpen() {}

        @Override
        public void onMessage(String message) {}
    }

    @ParameterizedTest
    @CsvSource({"7, 1", "7, 3", "8, 2"})
    void failsOnARepeatedMessageAGapOrAnotherKey(int key, int number) throws IOException {
        try (Poller poller = new Poller()) {
            Subscriber subscriber = new Subscriber(7, 7, new SilentServer(), poller, new Subscriber.Tally("peer"));
            assertThat(subscriber.receive(json(7, 0) + json(7, 1))).isEqualTo(2);

            assertThatThrownBy(() -> subscriber.receive(json(key, number)))
                    .hasMessage(
                            "peer: client 7 expected message 2 of key 7, but got message %d of key %d", number, key);
        }
    }

    private static String json(int key, int number) {
        return new Message(key, number, System.nanoTime()).json();
    }
}
