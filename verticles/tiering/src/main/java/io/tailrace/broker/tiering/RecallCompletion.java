// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.apache.kafka.common.config.TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG;

import io.tailrace.broker.store.Deadlines;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigChange;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigOperation;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.Recall;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns tiering off for a {@linkplain Recall recalled} topic once all its replicas have all records. It acts while this
 * node is the controller. The usual sweep then deletes the objects. Use it from one Vert.x context; any thread may call
 * {@link #progress}.
 */
final class RecallCompletion {
    private static final Logger LOG = LoggerFactory.getLogger(RecallCompletion.class);
    private static final long TIMEOUT_MS = 10_000;

    private final TieringDependencies dependencies;
    private final StorePeers peers;
    private volatile Progress progress = Progress.NONE;
    private boolean isBusy;

    RecallCompletion(TieringDependencies dependencies, StorePeers peers) {
        this.dependencies = dependencies;
        this.peers = peers;
    }

    Progress progress() {
        return progress;
    }

    void tick() {
        if (isBusy) {
            return;
        }
        ClusterImage image = dependencies.metadata().image();
        List<String> notes = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        List<Future<?>> steps = new ArrayList<>();
        for (TopicImage topic : image.topics().values()) {
            if (image.controllerId() == dependencies.nodeId() && topic.configs().containsKey(Recall.KEY)) {
                steps.add(step(topic, notes)
                        .onFailure(cause -> problems.add(
                                "the recall of " + topic.name() + " cannot be completed: " + Deadlines.reason(cause))));
            }
        }
        isBusy = true;
        Future.join(steps).onComplete(done -> {
            progress = new Progress(notes, problems);
            isBusy = false;
        });
    }

    private Future<?> step(TopicImage topic, List<String> notes) {
        if (!RemoteImage.isEnabled(topic.configs())) {
            return alter(topic, List.of(new ConfigChange(ConfigOperation.DELETE, Recall.KEY, Optional.empty())));
        }
        if (!Recalls.isRecalled(topic)) {
            return Future.succeededFuture();
        }
        Set<Integer> nodes = topic.partitions().stream()
                .flatMap(it -> it.replicas().stream())
                .collect(Collectors.toSet());
        return peers.dissenters(nodes, new StorePeers.IsRecalled(topic.id())).compose(waiting -> {
            if (!waiting.isEmpty()) {
                notes.add(topic.name() + " stays tiered until the nodes " + waiting + " have all its records");
                return Future.succeededFuture();
            }
            // The responses hold only for the replicas, leaders and settings that the topic had before the question.
            if (!dependencies.metadata().image().topic(topic.id()).equals(Optional.of(topic))) {
                return Future.succeededFuture();
            }
            return alter(topic, List.of(set(REMOTE_LOG_STORAGE_ENABLE_CONFIG, "false"), set(Recall.KEY, Recall.DONE)))
                    .onSuccess(
                            done -> LOG.info("topic={}: all replicas have all records; tiering is off", topic.name()));
        });
    }

    private static ConfigChange set(String key, String value) {
        return new ConfigChange(ConfigOperation.SET, key, Optional.of(value));
    }

    private Future<Void> alter(TopicImage topic, List<ConfigChange> changes) {
        var alteration = new ControllerRequest.ConfigAlteration(ConfigTarget.topic(topic.name()), changes);
        return dependencies
                .controller()
                .submit(new ControllerRequest.AlterConfigs(List.of(alteration), false, false), TIMEOUT_MS)
                .compose(reply -> {
                    Outcome outcome = reply instanceof ControllerReply.Refused refused
                            ? refused.outcome()
                            : ((ControllerReply.ConfigsAltered) reply)
                                    .targets()
                                    .getFirst()
                                    .outcome();
                    return outcome.isOk() ? Future.succeededFuture() : Future.failedFuture(outcome.message());
                });
    }
}
