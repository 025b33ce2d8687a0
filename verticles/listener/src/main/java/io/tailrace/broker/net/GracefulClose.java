// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.vertx.core.Future;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;

/**
 * Decides when a connection may close while the node stops. One event loop uses it.
 *
 * <p>Produce requests get REQUEST_TIMED_OUT, so producers wait a little and retry elsewhere. All other requests are answered as
 * usual. A connection may close as soon as it has no open request. A producer may have more requests on their way, so its
 * connection first waits for {@value #SILENCE_MS} ms of silence. That is shorter than a producer's retry backoff.
 */
final class GracefulClose {

    private static final TimeoutException SHUTTING_DOWN = new TimeoutException("the broker stops; try again");

    static final long SILENCE_MS = 50;

    private boolean producing;
    private int requestCount;

    /** Records a request. Returns true if it must be answered with {@link #refusal()}. */
    boolean onRequest(AbstractRequest request, boolean draining) {
        boolean produces = request.data() instanceof ProduceRequestData;
        producing = produces;
        requestCount++;
        return produces && draining;
    }

    /** Returns the number of requests so far. */
    int requestCount() {
        return requestCount;
    }

    /** Records that no request arrived for {@value #SILENCE_MS} ms. */
    void onSilence() {
        producing = false;
    }

    boolean mayClose() {
        return !producing;
    }

    static Future<? extends ApiMessage> refusal() {
        return Future.failedFuture(SHUTTING_DOWN);
    }

    /** Returns true for the failure of {@link #refusal()}, which is not logged as an error. */
    @SuppressWarnings("ReferenceEquality")
    static boolean isRefusal(Throwable failure) {
        return failure == SHUTTING_DOWN;
    }
}
