// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.websocket;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.BrokerImage.Endpoint;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.net.HostAndPort;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

final class OtherNodesTest {

    private record Fixed(ClusterImage image) implements MetadataView {

        @Override
        public void onChange(Consumer<ClusterImage> listener) {}
    }

    private static OtherNodes cluster(Endpoint... endpoints) {
        ClusterImage image = ClusterImage.empty("c");
        for (int node = 1; node <= endpoints.length; node++) {
            image = ImageBuilder.apply(
                    image,
                    List.of(new MetadataRecord.BrokerRegistered(
                            node, node, Uuid.ONE_UUID, List.of(endpoints[node - 1]), Optional.empty(), false)));
        }
        return new OtherNodes(1, new Fixed(image));
    }

    private static Endpoint at(String protocol, String host, int port) {
        return new Endpoint("WEBSOCKET", protocol, host, port);
    }

    @Test
    void listsTheOthersForAClientAtTheAdvertisedAddress() {
        OtherNodes nodes = cluster(
                at("SSL", "a.example", 443), at("SSL", "b.example", 443), at("SASL_PLAINTEXT", "c.example", 8080));
        List<String> others = List.of("wss://b.example:443/v1/socket", "ws://c.example:8080/v1/socket");
        assertThat(nodes.seenFrom(HostAndPort.create("A.example", -1))).containsExactlyInAnyOrderElementsOf(others);
        assertThat(nodes.seenFrom(HostAndPort.create("a.example", 443))).containsExactlyInAnyOrderElementsOf(others);
    }

    @Test
    void listsNothingForAClientBehindAProxy() {
        OtherNodes nodes = cluster(at("PLAINTEXT", "a.internal", 8080), at("PLAINTEXT", "b.internal", 8080));
        assertThat(nodes.seenFrom(HostAndPort.create("shop.example", 8080))).isEmpty();
        assertThat(nodes.seenFrom(HostAndPort.create("a.internal", 80))).isEmpty();
        assertThat(nodes.seenFrom(null)).isEmpty();
    }

    @Test
    void keepsTheClientsNameOfThisMachine() {
        OtherNodes nodes = cluster(at("PLAINTEXT", "localhost", 8081), at("PLAINTEXT", "127.0.0.1", 8082));
        assertThat(nodes.seenFrom(HostAndPort.create("127.0.0.1", 8081)))
                .containsExactly("ws://127.0.0.1:8082/v1/socket");
        assertThat(nodes.seenFrom(HostAndPort.create("localhost", 8081)))
                .containsExactly("ws://localhost:8082/v1/socket");
    }
}
