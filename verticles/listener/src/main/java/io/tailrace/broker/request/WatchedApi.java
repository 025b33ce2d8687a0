// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.request;

import io.vertx.core.Future;
import org.apache.kafka.common.protocol.ApiMessage;

/** Wraps an API and reports each request and its outcome to a {@link Watcher}. */
public record WatchedApi<Q extends ApiMessage>(KafkaApi<Q> api, Watcher watcher) implements ForwardingApi<Q> {

    /** Observes requests. It is called on any thread before the response is sent, and must return at once. */
    public interface Watcher {

        void answered(RequestContext context, ApiMessage request, ApiMessage response);

        void failed(RequestContext context, ApiMessage request, Throwable failure);
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, Q request) {
        return api.handle(context, request)
                .onSuccess(response -> watcher.answered(context, request, response))
                .onFailure(failure -> watcher.failed(context, request, failure));
    }
}
