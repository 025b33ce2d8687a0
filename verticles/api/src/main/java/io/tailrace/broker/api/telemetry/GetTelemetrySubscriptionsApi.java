// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.telemetry;

import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsRequestData;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.CompressionType;

/** GetTelemetrySubscriptions, key 71, version 0 (KIP-714): which metrics a client is to push, and how often. */
public record GetTelemetrySubscriptionsApi(MetadataView metadata)
        implements KafkaApi<GetTelemetrySubscriptionsRequestData> {

    /** The accepted compression types, in order of preference. */
    private static final List<Byte> COMPRESSIONS = List.of(
            CompressionType.ZSTD.id, CompressionType.LZ4.id, CompressionType.GZIP.id, CompressionType.SNAPPY.id);

    @Override
    public ApiKeys key() {
        return ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS;
    }

    @Override
    public boolean isAdvertised() {
        return TelemetrySubscription.isAny(metadata);
    }

    @Override
    public Future<GetTelemetrySubscriptionsResponseData> handle(
            RequestContext context, GetTelemetrySubscriptionsRequestData request) {
        Uuid instanceId =
                request.clientInstanceId().equals(Uuid.ZERO_UUID) ? Uuid.randomUuid() : request.clientInstanceId();
        TelemetrySubscription subscription =
                TelemetrySubscription.of(metadata.image().clientMetricsConfigs().values(), instanceId, context);
        return Future.succeededFuture(new GetTelemetrySubscriptionsResponseData()
                .setClientInstanceId(instanceId)
                .setSubscriptionId(subscription.id())
                .setAcceptedCompressionTypes(COMPRESSIONS)
                .setPushIntervalMs(subscription.intervalMs())
                .setTelemetryMaxBytes(PushTelemetryApi.MAX_BYTES)
                .setRequestedMetrics(subscription.metrics()));
    }
}
