// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.group;

import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.cluster.controller.InternalTopic;
import io.tailrace.cluster.metadata.ControllerRequest.CreateTopics;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/** Finds the internal topics of the coordinators, and creates each when the first client needs it. Thread-safe. */
public final class CoordinatorTopics {

    private static final long CREATION_TIMEOUT_MS = 10_000;

    private final MetadataView metadata;
    private final ControllerClient controller;
    private final List<InternalTopic> topics;

    public CoordinatorTopics(MetadataView metadata, ControllerClient controller, List<InternalTopic> topics) {
        this.metadata = metadata;
        this.controller = controller;
        this.topics = List.copyOf(topics);
    }

    /** Returns the topic, and creates it if necessary. The result is empty if the caller must retry. Never fails. */
    public Future<Optional<TopicImage>> find(String topic) {
        Optional<TopicImage> known = metadata.image().topic(topic);
        if (known.isPresent()) {
            return Future.succeededFuture(known);
        }
        InternalTopic wanted = topics.stream()
                .filter(it -> it.name().equals(topic))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(topic + " belongs to no coordinator"));
        return controller
                .submit(new CreateTopics(List.of(wanted.creation(metadata.image())), false), CREATION_TIMEOUT_MS)
                .transform(done -> Future.succeededFuture(metadata.image().topic(topic)));
    }
}
