// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import io.tailrace.broker.request.ForwardingApi;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.protocol.admin.AdminEnvelope;
import io.tailrace.protocol.admin.PrivateRequest;
import io.tailrace.protocol.admin.RecordJson;
import io.vertx.core.Future;
import java.util.Optional;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Takes the requests for the {@link AdminHandlers} out of their DescribeConfigs, and passes all others on. */
public record PrivateRequestsApi<Q extends ApiMessage>(KafkaApi<Q> api, AdminHandlers handlers)
        implements ForwardingApi<Q> {

    /** Estimates the heap that decoding needs for each byte, and for each token. A token has at least two bytes. */
    private static final long HEAP_PER_BYTE = 3;

    private static final long HEAP_PER_TOKEN = 60;

    /** Returns any API but DescribeConfigs unchanged. */
    public static <Q extends ApiMessage> KafkaApi<Q> around(KafkaApi<Q> api, AdminHandlers handlers) {
        return api.key() == ApiKeys.DESCRIBE_CONFIGS ? new PrivateRequestsApi<>(api, handlers) : api;
    }

    @Override
    public long answerBytes(RequestContext context, Q request) {
        return open(context, request)
                .map(it -> HEAP_PER_BYTE * Math.min(it.bodyBytes(), RecordJson.MAX_REQUEST_BYTES)
                        + HEAP_PER_TOKEN * Math.min(it.bodyBytes() / 2, RecordJson.MAX_REQUEST_TOKENS)
                        + handlers.responseBytes(it.name()))
                .orElseGet(() -> api.answerBytes(context, request));
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, Q request) {
        AdminEnvelope.Received received = open(context, request).orElse(null);
        if (received == null) {
            return api.handle(context, request);
        }
        return serve(context, received)
                .map(AdminEnvelope::respond)
                .otherwise(failure ->
                        AdminEnvelope.refuse(new ApiError(Errors.forException(failure), failure.getMessage())));
    }

    private static Optional<AdminEnvelope.Received> open(RequestContext context, ApiMessage request) {
        return context.apiVersion() < AdminEnvelope.VERSION ? Optional.empty() : AdminEnvelope.open(request);
    }

    private Future<?> serve(RequestContext context, AdminEnvelope.Received received) {
        PrivateRequest<?> request;
        try {
            request = received.read(handlers.typeOf(received.name()));
        } catch (IllegalArgumentException malformed) {
            return Future.failedFuture(Errors.INVALID_REQUEST.exception(malformed.getMessage()));
        } catch (ApiException unknown) {
            return Future.failedFuture(unknown);
        }
        return handlers.serve(context, request);
    }
}
