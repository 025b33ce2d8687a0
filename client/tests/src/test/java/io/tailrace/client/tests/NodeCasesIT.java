// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Uni;
import io.tailrace.testing.RunningNode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class NodeCasesIT extends BrokerCases {

    private static RunningNode node;

    @BeforeAll
    static void start() {
        node = RunningNode.start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Override
    String address() {
        return node.address();
    }

    @Override
    String web() {
        return node.web();
    }

    @Test
    void sharesDecodedRecords() {
        createTopic(Map.of());
        List<Integer> lengths = new CopyOnWriteArrayList<>();
        consumer.decodeValues(record -> Uni.createFrom().item(record.value().length()))
                .share(group, orders)
                .subscribe()
                .with(shared -> lengths.add(shared.record().value()), failure::set);
        // A share group starts at the end of the topic.
        await(() -> send("k", "four") != null && !lengths.isEmpty());
        assertThat(lengths).containsOnly(4);
    }
}
