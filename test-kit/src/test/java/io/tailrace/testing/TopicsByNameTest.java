// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Delivery;
import io.tailrace.client.Membership;
import io.tailrace.client.Start;
import io.tailrace.client.Steering;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The client with older brokers, which fetch and commit by topic name. */
class TopicsByNameTest extends ProcessingFixture {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private final Steering steering = new Steering();

    @BeforeEach
    void useOldVersions() {
        broker.limitVersion(ApiKeys.FETCH, 12);
        broker.limitVersion(ApiKeys.OFFSET_COMMIT, 9);
        List.of("old0", "old1", "old2").forEach(value -> write(0, "k", value));
    }

    private void recreateUnnoticed() {
        steering.pause(ORDERS).await().atMost(TIMEOUT);
        broker.deleteTopic("orders");
        write(0, "k", "new0");
    }

    @Test
    void aGroupWorksWithoutAnyTopicIds() {
        broker.limitVersion(ApiKeys.METADATA, 9);
        run(consumer.process(Membership.of("g", "orders").classic(), order -> after(1))
                .run());
        awaitCommitted(3);
    }

    @Test
    void aStreamFindsTheNewIdAfterAnInvalidOffset() {
        List<String> seen = new CopyOnWriteArrayList<>();
        consumer.read("orders", Start.earliest(), steering)
                .subscribe()
                .with(order -> seen.add(order.value()), failure::set);
        await(() -> seen.size() == 3);
        recreateUnnoticed();
        steering.resume(ORDERS).await().atMost(TIMEOUT);

        await(() -> seen.contains("new0"));
    }

    @Test
    void aMemberChecksTheIdBeforeItCommits() {
        List<Delivery<String, String>> old = new CopyOnWriteArrayList<>();
        consumer.join(Membership.ofPartitions("g", List.of(ORDERS)).steeredBy(steering))
                .subscribe()
                .with(old::add, failure::set);
        await(() -> old.size() == 3);
        recreateUnnoticed();

        assertThatThrownBy(() -> old.get(0).commit().await().atMost(TIMEOUT)).isInstanceOf(CommitFailedException.class);
        assertThat(broker.committed("g").getOrDefault(ORDERS, 0L)).isZero();
    }
}
