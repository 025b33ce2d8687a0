// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.request;

import io.vertx.core.Future;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The handler of one Kafka API: it turns one kind of request into its response.
 *
 * <p><b>Threading.</b> Called on the event loop of the connection; must return at once. The future may complete on any thread.
 *
 * <p><b>Buffers.</b> The request and its byte slices are valid until the returned future completes. A handler that needs them
 * longer copies them. Only the partition log may change slices: it writes offsets into batch headers.
 *
 * <p><b>Errors.</b> An expected outcome (unknown topic, stale epoch, not authorised) is an error code in the response, never a failed future.
 * A failed future is a bug or a lost environment: the listener answers with the API's own error response and logs it once.
 *
 * @param <Q> the generated request class of kafka-clients
 */
public interface KafkaApi<Q extends ApiMessage> {

    /** Returns the API's key. The broker advertises every registered API. */
    ApiKeys key();

    /** Returns true if ApiVersions currently lists the API. It is served either way, because clients cache the list. */
    default boolean isAdvertised() {
        return true;
    }

    /** Returns the lowest version. A lower one gets UNSUPPORTED_VERSION. */
    default short lowestVersion() {
        return key().oldestVersion();
    }

    /** Returns the highest version. The default excludes unstable versions. */
    default short highestVersion() {
        return key().latestVersion(false);
    }

    /**
     * A cheap upper bound of the heap that the response needs, in bytes. The event loop calls {@link #handle} only when that much
     * is free. The default fits responses that have one part for each part of the request, because the request is charged for
     * those. Override it if the response can be larger.
     */
    default long answerBytes(RequestContext context, Q request) {
        return 0;
    }

    /**
     * Handles one request.
     *
     * @return the response, or {@link Responses#none()} if the request gets none (Produce with acks=0)
     */
    Future<? extends ApiMessage> handle(RequestContext context, Q request);

    /** Called when a connection closes while requests of this API are running. Their futures must still complete. */
    default void cancel(long connectionId) {}
}
