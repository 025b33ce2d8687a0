// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.telemetry;

import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.PushTelemetryRequestData;
import org.apache.kafka.common.message.PushTelemetryResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;

/**
 * PushTelemetry, key 72, version 0 (KIP-714): a client's metrics, in OpenTelemetry's format. The node exposes them with its own
 * as long as the client keeps pushing. Size and frequency are limited for each client.
 */
public record PushTelemetryApi(MetadataView metadata, ClientMetrics clients)
        implements KafkaApi<PushTelemetryRequestData> {

    /** The maximum size of one push, both before and after decompression. */
    static final int MAX_BYTES = 1 << 20;

    @Override
    public ApiKeys key() {
        return ApiKeys.PUSH_TELEMETRY;
    }

    @Override
    public boolean isAdvertised() {
        return TelemetrySubscription.isAny(metadata);
    }

    @Override
    public Future<PushTelemetryResponseData> handle(RequestContext context, PushTelemetryRequestData request) {
        TelemetrySubscription subscription = TelemetrySubscription.of(
                metadata.image().clientMetricsConfigs().values(), request.clientInstanceId(), context);
        Errors error = refusal(request, subscription);
        if (error == Errors.NONE
                && !clients.mayPush(
                        request.clientInstanceId(),
                        subscription.intervalMs(),
                        request.terminating(),
                        context.receivedMs())) {
            error = Errors.THROTTLING_QUOTA_EXCEEDED;
        }
        if (error != Errors.NONE || request.metrics().remaining() == 0) {
            return Future.succeededFuture(response(error));
        }
        return context.context()
                .executeBlocking(() -> PushedMetrics.read(
                        request.metrics(), CompressionType.forId(request.compressionType()), MAX_BYTES))
                .map(samples -> {
                    clients.take(request.clientInstanceId(), context.clientId(), samples);
                    return response(Errors.NONE);
                })
                .otherwise(unreadable -> response(Errors.INVALID_RECORD));
    }

    private static Errors refusal(PushTelemetryRequestData request, TelemetrySubscription subscription) {
        if (request.clientInstanceId().equals(Uuid.ZERO_UUID)) {
            return Errors.INVALID_REQUEST;
        }
        if (request.subscriptionId() != subscription.id()) {
            return Errors.UNKNOWN_SUBSCRIPTION_ID;
        }
        if (request.compressionType() < 0 || request.compressionType() > CompressionType.ZSTD.id) {
            return Errors.UNSUPPORTED_COMPRESSION_TYPE;
        }
        return request.metrics().remaining() > MAX_BYTES ? Errors.TELEMETRY_TOO_LARGE : Errors.NONE;
    }

    private static PushTelemetryResponseData response(Errors error) {
        return new PushTelemetryResponseData().setErrorCode(error.code());
    }
}
