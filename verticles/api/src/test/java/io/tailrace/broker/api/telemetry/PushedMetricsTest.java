// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.telemetry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.telemetry.internals.ClientTelemetryUtils;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Metric;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PushedMetricsTest {

    @Test
    void rejectsASnappyBlockThatClaimsTwoGigabytes() {
        ByteBuffer payload = ByteBuffer.wrap(HexFormat.of().parseHex("f0ffffff070061"));

        assertThatThrownBy(() -> PushedMetrics.read(payload, CompressionType.SNAPPY, 1 << 20))
                .hasMessageContaining("claims to hold");
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void readsEachCodec(CompressionType codec) throws IOException {
        Metric.Builder metric = Metric.newBuilder().setName("m");
        metric.getGaugeBuilder().addDataPointsBuilder().setAsInt(7);
        MetricsData.Builder metrics = MetricsData.newBuilder();
        metrics.addResourceMetricsBuilder().addScopeMetricsBuilder().addMetrics(metric);

        assertThat(PushedMetrics.read(ClientTelemetryUtils.compress(metrics.build(), codec), codec, 1 << 20))
                .extracting(PushedMetrics.Sample::value)
                .containsExactly(7.0);
    }
}
