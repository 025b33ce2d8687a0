// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.broker.transaction.MarkerGate;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.config.TopicConfigs;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.log.LogConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The parts of a node that the backup uses.
 *
 * @param hasControllerContact returns true while the controller receives this node's heartbeats
 * @param layers the settings that topics inherit
 * @param spool a local directory for temporary files
 */
public record BackupDependencies(
        int nodeId,
        Bus bus,
        MetadataView metadata,
        ControllerClient controller,
        BooleanSupplier hasControllerContact,
        Function<ClusterImage, ConfigLayers> layers,
        NodeApis apis,
        MarkerGate markers,
        Path spool,
        LostRecords lost) {

    private static final long CONTROLLER_TIMEOUT_MS = 10_000;

    private static final long IMAGE_POLL_MS = 5;

    /** Returns the effective configuration of a topic with these overrides. */
    LogConfig logConfig(Map<String, String> own) {
        return TopicConfigs.logConfig(layers.apply(metadata.image()), ImportState.ofUsers(own));
    }

    /** Changes {@link BackupSettings}, and waits until this node's metadata shows the change. */
    void changeSettings(Map<String, String> changes, Deadlines deadlines) throws IOException {
        List<ControllerRequest.ConfigChange> list = changes.entrySet().stream()
                .map(it -> new ControllerRequest.ConfigChange(
                        it.getValue().isEmpty()
                                ? ControllerRequest.ConfigOperation.DELETE
                                : ControllerRequest.ConfigOperation.SET,
                        it.getKey(),
                        Optional.of(it.getValue()).filter(value -> !value.isEmpty())))
                .toList();
        var alteration = new ControllerRequest.ConfigAlteration(ConfigTarget.brokerDefaults(), list);
        submit(new ControllerRequest.AlterConfigs(List.of(alteration), false, false), deadlines);
        for (long waitedMs = 0; !shows(changes); waitedMs += IMAGE_POLL_MS) {
            if (waitedMs > CONTROLLER_TIMEOUT_MS) {
                throw new IOException("the metadata of node " + nodeId + " is behind");
            }
            deadlines.pause(IMAGE_POLL_MS);
        }
    }

    private boolean shows(Map<String, String> changes) {
        Map<String, String> values = BackupSettings.of(metadata.image()).values();
        return changes.entrySet().stream().allMatch(it -> it.getValue().equals(values.getOrDefault(it.getKey(), "")));
    }

    /** Sends one change to the controller and waits for it. Throws if the controller rejects it. */
    void submit(ControllerRequest request, Deadlines deadlines) throws IOException {
        ControllerReply reply = deadlines.await(
                controller.submit(request, CONTROLLER_TIMEOUT_MS).toCompletionStage(),
                2 * CONTROLLER_TIMEOUT_MS,
                "the controller");
        Outcome outcome =
                switch (reply) {
                    case ControllerReply.Done it -> it.outcome();
                    case ControllerReply.Refused it -> it.outcome();
                    case ControllerReply.FeaturesUpdated it -> it.outcome();
                    case ControllerReply.TopicsCreated it ->
                        it.topics().getFirst().outcome();
                    case ControllerReply.ConfigsAltered it ->
                        it.targets().getFirst().outcome();
                    default -> throw new IllegalStateException("unexpected reply from the controller: " + reply);
                };
        if (!outcome.isOk()) {
            throw new IOException(outcome.message().isEmpty() ? outcome.error().message() : outcome.message());
        }
    }
}
