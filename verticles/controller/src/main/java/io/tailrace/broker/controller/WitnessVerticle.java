// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.broker.time.Metronome;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.bus.ConfirmEpochs;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.Standing;
import io.tailrace.cluster.replication.Witnesses;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * Confirms the epochs of leaders that have no lease ({@link Witnesses}). While this node has none either, it asks the others
 * about theirs, to tell whether it is {@linkplain Standing#isCutOff cut off}.
 *
 * <p>Runs on an event loop, so it responds while the disks hang.
 */
public final class WitnessVerticle extends VerticleBase {

    private static final long SURVEY_INTERVAL_MS = 1_000;

    private final int nodeId;
    private final Uuid incarnationId;
    private final MetadataPublisher metadata;
    private final NodeChannel<ConfirmEpochs, ConfirmEpochs.Reply> channel;

    /** For each active node that has responded to its last request, true if it had its lease. */
    private final Map<Integer, Boolean> leases = new HashMap<>();

    public WitnessVerticle(Vertx vertx, int nodeId, Uuid incarnationId, MetadataPublisher metadata) {
        this.nodeId = nodeId;
        this.incarnationId = incarnationId;
        this.metadata = metadata;
        this.channel = NodeChannel.withBuffers(
                vertx, metadata, Addresses::witness, ConfirmEpochs.class, ConfirmEpochs.Reply.class);
    }

    @Override
    public Future<?> start() {
        Metronome.setPeriodic(vertx, SURVEY_INTERVAL_MS, this::survey);
        return channel.serve(nodeId, request -> Future.succeededFuture(confirm(request)))
                .completion();
    }

    private ConfirmEpochs.Reply confirm(ConfirmEpochs request) {
        ClusterImage image = metadata.image();
        // Until then, this process may know less than the node's previous one, which may have led.
        boolean isRegistered = image.brokerEpoch(nodeId, incarnationId) >= 0;
        List<PartitionKey> denied = request.parts().stream()
                .filter(part -> !isRegistered
                        || part.partition()
                                .in(image)
                                .filter(it -> it.leaderEpoch() <= part.leaderEpoch())
                                .isEmpty())
                .map(ConfirmEpochs.Part::partition)
                .toList();
        return new ConfirmEpochs.Reply(denied, metadata.standing().isCurrent());
    }

    private void survey() {
        if (metadata.standing().isCurrent()) {
            leases.clear();
            metadata.lossShared(false);
            return;
        }
        List<Integer> others = metadata.image().brokers().values().stream()
                .filter(it -> it.active() && it.id() != nodeId)
                .map(BrokerImage::id)
                .toList();
        leases.keySet().retainAll(others);
        publish();
        for (int node : others) {
            channel.askEvenIfFenced(node, new ConfirmEpochs(List.of()), SURVEY_INTERVAL_MS)
                    .onComplete(reply -> {
                        if (reply.succeeded()) {
                            leases.put(node, reply.result().hasLease());
                        } else {
                            leases.remove(node);
                        }
                        publish();
                    });
        }
    }

    private void publish() {
        metadata.lossShared(Witnesses.isLossShared(nodeId, metadata.image(), leases.values()));
    }
}
