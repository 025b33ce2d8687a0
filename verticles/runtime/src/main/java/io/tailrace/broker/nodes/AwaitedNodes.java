// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the requests that wait for other nodes. The event bus does not report that a node ended before it responded, so a request would wait
 * for its timeout. Here the wait ends as soon as the cluster has given up that incarnation of the node. Thread-safe.
 */
public final class AwaitedNodes {

    private record Waiting<T>(long brokerEpoch, Promise<T> first) {

        void endIfGone(int nodeId, ClusterImage image) {
            if (isGone(image.brokers().get(nodeId), brokerEpoch)) {
                first.tryFail("node " + nodeId + " has ended or is cut off");
            }
        }
    }

    private final MetadataView metadata;
    private final Map<Integer, Set<Waiting<?>>> byNode = new ConcurrentHashMap<>();

    public AwaitedNodes(MetadataView metadata) {
        this.metadata = metadata;
        metadata.onChange(
                image -> byNode.forEach((nodeId, all) -> all.forEach(waiting -> waiting.endIfGone(nodeId, image))));
    }

    /**
     * Waits for an answer, as long as there may be one.
     *
     * @param first completed by the answer, or before it
     */
    public <T> Future<T> await(int nodeId, Future<T> answer, Promise<T> first) {
        BrokerImage asked = metadata.image().brokers().get(nodeId);
        if (asked == null || asked.fenced()) {
            return answer; // the node may have just joined: wait for its response or the timeout
        }
        Set<Waiting<?>> all = byNode.computeIfAbsent(nodeId, any -> ConcurrentHashMap.newKeySet());
        Waiting<T> waiting = new Waiting<>(asked.epoch(), first);
        all.add(waiting);
        waiting.endIfGone(nodeId, metadata.image()); // if that changed meanwhile
        answer.onComplete(done -> all.remove(waiting)).onComplete(first::tryComplete, first::tryFail);
        return first.future();
    }

    private static boolean isGone(@Nullable BrokerImage now, long askedEpoch) {
        return now == null || now.epoch() != askedEpoch || now.fenced();
    }
}
