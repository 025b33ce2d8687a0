// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.store.Deadlines;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Completes the topics that are being restored, while this node is the controller. Its thread runs only while such topics exist. */
final class RestoreLoop {

    private static final Logger LOG = LoggerFactory.getLogger(RestoreLoop.class);

    private static final long RETRY_MS = 1_000;

    private final BackupDependencies services;
    private final TopicFilling filling;
    private final BackupNodes nodes;
    private final Consumer<Map<String, String>> publish;

    /** The number of wake-ups that the thread has not handled yet. The thread runs while this is above 0. */
    private final AtomicInteger wakeUps = new AtomicInteger();

    private ClusterImage seen = ClusterImage.empty("");

    /** @param publish receives the problems, keyed by topic name */
    RestoreLoop(
            BackupDependencies services,
            TopicFilling filling,
            BackupNodes nodes,
            Consumer<Map<String, String>> publish) {
        this.services = services;
        this.filling = filling;
        this.nodes = nodes;
        this.publish = publish;
    }

    void start() {
        services.metadata().onChange(this::onImage);
        wake();
    }

    private synchronized void onImage(ClusterImage image) {
        boolean isNew = image.controllerId() != seen.controllerId()
                || image.topicsSince(seen).stream()
                        .anyMatch(it ->
                                it.now() != null && TopicSource.of(it.now()).isPresent());
        seen = image;
        if (isNew && image.controllerId() == services.nodeId()) {
            wake();
        }
    }

    private void wake() {
        if (wakeUps.getAndIncrement() == 0) {
            Thread.ofPlatform().name("tailrace-restore-topics").daemon().start(this::run);
        }
    }

    private List<TopicImage> waiting() {
        ClusterImage image = services.metadata().image();
        return image.controllerId() != services.nodeId()
                ? List.of()
                : image.topics().values().stream()
                        .filter(topic -> TopicSource.of(topic).isPresent())
                        .toList();
    }

    private void run() {
        for (int known = wakeUps.get(); known > 0; known = wakeUps.addAndGet(-known)) {
            completeAll();
        }
    }

    private void completeAll() {
        try {
            Map<String, String> before = Map.of();
            for (List<TopicImage> topics = waiting(); !topics.isEmpty(); topics = waiting()) {
                Map<String, String> problems = complete(topics);
                // The first attempt often fails because the leaders do not know the topic yet, so only a repeated
                // problem is reported.
                publish.accept(problems.equals(before) ? problems : Map.of());
                before = problems;
                filling.deadlines().pause(problems.isEmpty() ? 0 : RETRY_MS);
            }
        } catch (IOException stopped) {
            LOG.debug("the restore of topics continues after the next start", stopped);
        }
    }

    private Map<String, String> complete(List<TopicImage> topics) {
        Map<String, String> problems = new TreeMap<>();
        for (TopicImage topic : topics) {
            try {
                filling.complete(topic, nodes);
                LOG.info("topic={} is restored from the backup", topic.name());
            } catch (IOException | RuntimeException failed) {
                problems.put(topic.name(), Deadlines.reason(failed));
            }
        }
        return problems;
    }
}
