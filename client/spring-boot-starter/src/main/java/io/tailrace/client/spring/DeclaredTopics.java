// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import io.tailrace.client.TailraceClient;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.TopicExistsException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Creates the missing topics of {@link NewTopic} beans, before the web server and the processings start. */
record DeclaredTopics(TailraceClient client, ObjectProvider<NewTopic> topics) implements SmartInitializingSingleton {

    private static final Logger log = LoggerFactory.getLogger(DeclaredTopics.class);

    /** Each wait ends at the client's delivery timeout. */
    @Override
    public void afterSingletonsInstantiated() {
        // Listing first spares an application the right to create topics that exist.
        Set<String> existing = client.admin().topics().await().indefinitely();
        topics.orderedStream().filter(topic -> !existing.contains(topic.name())).forEach(this::create);
    }

    private void create(NewTopic topic) {
        if (topic.replicasAssignments() != null) {
            throw new IllegalStateException(
                    "topic " + topic.name() + " cannot be created with assigned replicas; give their number instead");
        }
        try {
            client.admin()
                    .createTopic(
                            topic.name(),
                            topic.numPartitions(),
                            topic.replicationFactor(),
                            Objects.requireNonNullElse(topic.configs(), Map.of()))
                    .await()
                    .indefinitely();
            log.info("created topic {}", topic.name());
        } catch (TopicExistsException raced) {
            log.debug("another client has created topic {}", topic.name());
        } catch (RuntimeException failure) {
            throw new IllegalStateException(
                    "topic " + topic.name() + " cannot be created: " + failure.getMessage(), failure);
        }
    }
}
