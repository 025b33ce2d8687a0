// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.request;

import io.vertx.core.Future;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Wraps an API and reports each request and its outcome to a {@link Watcher}. */
public final class WatchedApi<Q extends ApiMessage> implements KafkaApi<Q> {

    /** Observes requests. It is called on any thread before the response is sent, and must return at once. */
    public interface Watcher {

        void answered(RequestContext context, ApiMessage request, ApiMessage response);

        void failed(RequestContext context, ApiMessage request, Throwable failure);
    }

    private final KafkaApi<Q> api;
    private final Watcher watcher;

    public WatchedApi(KafkaApi<Q> api, Watcher watcher) {
        this.api = api;
        this.watcher = watcher;
    }

    @Override
    public ApiKeys key() {
        return api.key();
    }

    @Override
    public boolean isAdvertised() {
        return api.isAdvertised();
    }

    @Override
    public short lowestVersion() {
        return api.lowestVersion();
    }

    @Override
    public short highestVersion() {
        return api.highestVersion();
    }

    @Override
    public long answerBytes(RequestContext context, Q request) {
        return api.answerBytes(context, request);
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, Q request) {
        return api.handle(context, request)
                .onSuccess(response -> watcher.answered(context, request, response))
                .onFailure(failure -> watcher.failed(context, request, failure));
    }

    @Override
    public void cancel(long connectionId) {
        api.cancel(connectionId);
    }
}
