// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static io.tailrace.client.RecordFormat.strings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.ClientSecurity;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.LogLines;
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

    @Test
    void aShareGroupFollowsARecreatedTopic() {
        createTopic(Map.of());
        List<String> seen = new CopyOnWriteArrayList<>();
        consumer.share(group, orders)
                .subscribe()
                .with(shared -> seen.add(shared.record().value()), failure::set);
        await(() -> send("k", "old") != null && seen.contains("old"));

        await(client.admin().deleteTopic(orders));
        createTopic(Map.of());
        producer = client.producer(strings(), strings());

        await(() -> send("k", "new") != null && seen.contains("new"));
    }

    @Test
    void aLoginOnAPortWithoutSaslIsExplained() {
        ClientSecurity login = ClientSecurity.none().with(new ClientSecurity.Login("SCRAM-SHA-512", "ada", "secret"));
        TailraceClient other =
                TailraceClient.create(vertx, ClientOptions.of(address()).withSecurity(login));
        assertThatThrownBy(() -> await(other.admin().topics())).hasMessageContaining("takes no login");
    }

    @Test
    void aShareGroupLogsAMissingTopic() {
        try (LogLines log = new LogLines("io.tailrace.client")) {
            consumer.share(group, orders).subscribe().with(shared -> {}, failure::set);
            await(() -> log.messages()
                    .contains("group " + group + " waits for topic " + orders + ", which does not exist"));
        }
    }
}
