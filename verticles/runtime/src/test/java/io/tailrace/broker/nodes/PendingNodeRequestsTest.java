// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class PendingNodeRequestsTest {

    private static final int NODE = 2;

    private final Images images = new Images();
    private final PendingNodeRequests awaited = new PendingNodeRequests(images);
    private final Promise<String> answer = Promise.promise();

    static final class Images implements MetadataView {

        private final List<Consumer<ClusterImage>> listeners = new ArrayList<>();
        private ClusterImage image = ClusterImage.empty("c");

        @Override
        public ClusterImage image() {
            return image;
        }

        @Override
        public void onChange(Consumer<ClusterImage> listener) {
            listeners.add(listener);
        }

        void show(BrokerImage... nodes) {
            ClusterImage none = ClusterImage.empty("c");
            Map<Integer, BrokerImage> brokers = nodes.length == 0 ? Map.of() : Map.of(NODE, nodes[0]);
            image = new ClusterImage(
                    none.clusterId(),
                    image.version() + 1,
                    none.controllerId(),
                    none.topics(),
                    none.topicNames(),
                    brokers,
                    none.brokerConfigs(),
                    none.groupConfigs(),
                    none.clientMetricsConfigs(),
                    none.features(),
                    none.nextProducerId(),
                    none.access());
            listeners.forEach(it -> it.accept(image));
        }
    }

    static BrokerImage node(long epoch, boolean fenced, boolean leaving) {
        return new BrokerImage(NODE, epoch, Uuid.ZERO_UUID, List.of(), Optional.empty(), fenced, leaving);
    }

    private Future<String> asked() {
        return awaited.await(NODE, answer.future(), Promise.promise());
    }

    @Test
    void answersComeAsTheyAre() {
        images.show(node(7, false, false));
        Future<String> waits = asked();
        images.show(node(7, false, true));
        assertThat(waits.isComplete()).as("a node that leaves still answers").isFalse();

        answer.complete("yes");

        assertThat(waits.result()).isEqualTo("yes");
    }

    @Test
    void noRequestWaitsForAFencedNode() {
        images.show(node(7, false, false));
        Future<String> waits = asked();

        images.show(node(7, true, false));

        assertThat(waits.cause()).hasMessage("node 2 has ended or is cut off");
        answer.complete("late, and of no interest");
    }

    @Test
    void noRequestWaitsForAnEarlierStartOfANode() {
        images.show(node(7, false, false));
        Future<String> waits = asked();

        images.show(node(9, false, false));

        assertThat(waits.failed()).isTrue();
    }

    @Test
    void noRequestWaitsForARemovedNode() {
        images.show(node(7, false, false));
        Future<String> waits = asked();

        images.show();

        assertThat(waits.failed()).isTrue();
    }

    @Test
    void aNodeThatComesIsWaitedFor() {
        Future<String> waits = asked();
        images.show(node(7, true, false));
        images.show(node(7, false, false));

        answer.complete("here");

        assertThat(waits.result()).isEqualTo("here");
    }
}
