// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.lookup;

import io.tailrace.cluster.metadata.ClusterImage;
import io.vertx.core.Future;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** Carries {@link LookupCall}s to other nodes. The broker implements it. Thread-safe. */
public interface LookupPeers {

    /**
     * Sends a request, and completes on the caller's context. It fails with {@link UnsupportedVersionException} if the
     * node runs a release before 0.6.0, and otherwise with a {@link RetriableException}.
     *
     * @param waitMs how long the request may take by design
     * @param isObsolete ends the wait for the response
     */
    Future<LookupCall> ask(int node, LookupCall call, long waitMs, Predicate<ClusterImage> isObsolete);
}
