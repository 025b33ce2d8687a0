// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the requests that wait for other nodes. The event bus does not report that a node ended before it responded,
 * so a request would wait for its timeout. Here it fails as soon as the cluster image makes it obsolete. Thread-safe.
 */
public final class PendingNodeRequests {

    private static final Logger LOG = LoggerFactory.getLogger(PendingNodeRequests.class);

    private record Waiting(Predicate<ClusterImage> isObsolete, Supplier<String> reason, Promise<?> result) {

        void failIfObsolete(ClusterImage image) {
            try {
                if (isObsolete.test(image)) {
                    result.tryFail(NodeRequestException.abandoned(reason.get()));
                }
            } catch (RejectedExecutionException e) {
                LOG.debug("the sender of a request has stopped", e);
            }
        }
    }

    private final MetadataView metadata;
    private final Set<Waiting> waiting = Collections.synchronizedSet(new LinkedHashSet<>());

    public PendingNodeRequests(MetadataView metadata) {
        this.metadata = metadata;
        metadata.onChange(image -> List.copyOf(waiting).forEach(request -> request.failIfObsolete(image)));
    }

    /**
     * Waits for a response until the node is fenced, removed or restarted.
     *
     * @param result completed with the response, or failed before it
     */
    public <T> Future<T> await(int nodeId, Future<T> response, Promise<T> result) {
        return await(nodeId, metadata.image().brokers().get(nodeId), response, result);
    }

    /** @param node the node as it was before the request was sent, or null if it was not registered */
    <T> Future<T> await(int nodeId, @Nullable BrokerImage node, Future<T> response, Promise<T> result) {
        if (node == null || node.fenced()) {
            return response; // the node may have just joined: wait for its response or the timeout
        }
        return await(
                image -> isGone(image.brokers().get(nodeId), node.epoch()),
                () -> "node " + nodeId + " has ended or is cut off",
                response,
                result);
    }

    <T> Future<T> await(
            Predicate<ClusterImage> isObsolete, Supplier<String> reason, Future<T> response, Promise<T> result) {
        Waiting request = new Waiting(isObsolete, reason, result);
        waiting.add(request);
        request.failIfObsolete(metadata.image()); // the image may have changed meanwhile
        response.onComplete(done -> waiting.remove(request)).onComplete(result::tryComplete, result::tryFail);
        return result.future();
    }

    private static boolean isGone(@Nullable BrokerImage now, long askedEpoch) {
        return now == null || now.epoch() != askedEpoch || now.fenced();
    }
}
