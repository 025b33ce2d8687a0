// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import static org.apache.kafka.common.config.TopicConfig.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ControllerRequest.CreateTopics;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.metadata.TopicKey;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Finds the destination for the dead letters of one partition. */
record DeadLetterTopic(ShareServices services, PartitionKey source) {

    private static final long TIMEOUT_MS = 10_000;

    /**
     * Returns the dead letter topic, after creating it if necessary and allowed. Fails with a message that says how to
     * correct a missing or unsuitable topic.
     */
    Future<TopicImage> find(String name) {
        Optional<TopicImage> known = services.metadata().image().topic(name);
        if (known.isPresent()) {
            return TopicKey.DEAD_LETTERS.of(known.get().configs())
                    ? Future.succeededFuture(known.get())
                    : Future.failedFuture("topic " + name + " does not accept dead letters: set "
                            + ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG + "=true on it");
        }
        if (!services.deadLetters().createsTopics().getAsBoolean()) {
            return Future.failedFuture("topic " + name + " does not exist: create it with "
                    + ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG + "=true");
        }
        return services.deadLetters()
                .controller()
                .submit(new CreateTopics(List.of(creation(name)), false), TIMEOUT_MS)
                .compose(done -> services.metadata()
                        .image()
                        .topic(name)
                        .map(Future::succeededFuture)
                        .orElseGet(() -> Future.failedFuture("topic " + name + " could not be created yet")));
    }

    private static NewTopic creation(String name) {
        return new NewTopic(
                name, -1, -1, new TreeMap<>(), Map.of(ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG, Optional.of("true")));
    }

    /** Returns the partition of the dead letter topic to which this source partition writes. */
    PartitionKey partition(TopicImage topic) {
        return PartitionKey.of(topic, source.partition() % topic.partitions().size());
    }
}
