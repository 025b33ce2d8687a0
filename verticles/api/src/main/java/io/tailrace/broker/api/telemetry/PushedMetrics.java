// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.telemetry;

import io.tailrace.protocol.record.SnappyBlocks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.telemetry.internals.ClientTelemetryUtils;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.KeyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Metric;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.NumberDataPoint;

/** Parses the metrics that clients push, with the OpenTelemetry classes of kafka-clients. */
final class PushedMetrics {

    /**
     * One metric value.
     *
     * @param name the client's dotted metric name
     */
    record Sample(String name, SortedMap<String, String> labels, double value) {}

    private PushedMetrics() {}

    /**
     * Parses gauges and sums, the only types that Kafka's clients push.
     *
     * @throws IOException if the bytes are malformed or too large
     */
    static List<Sample> read(ByteBuffer pushed, CompressionType compression, int maxBytes) throws IOException {
        // Snappy allocates what a block claims before the limit below applies.
        if (compression == CompressionType.SNAPPY && SnappyBlocks.largestBytes(pushed) > maxBytes) {
            throw new IOException("the metrics decompress to more than " + maxBytes + " bytes");
        }
        ByteBuffer bytes = ClientTelemetryUtils.decompress(pushed, compression, maxBytes);
        List<Sample> samples = new ArrayList<>();
        MetricsData.parseFrom(bytes).getResourceMetricsList().forEach(resource -> resource.getScopeMetricsList()
                .forEach(scope -> scope.getMetricsList()
                        .forEach(metric -> add(metric, resource.getResource().getAttributesList(), samples))));
        return samples;
    }

    private static void add(Metric metric, List<KeyValue> ofClient, List<Sample> samples) {
        List<NumberDataPoint> points = metric.hasSum()
                ? metric.getSum().getDataPointsList()
                : metric.getGauge().getDataPointsList();
        for (NumberDataPoint point : points) {
            SortedMap<String, String> labels = new TreeMap<>();
            ofClient.forEach(it -> labels.put(it.getKey(), it.getValue().getStringValue()));
            point.getAttributesList()
                    .forEach(it -> labels.put(it.getKey(), it.getValue().getStringValue()));
            samples.add(
                    new Sample(metric.getName(), labels, point.hasAsInt() ? point.getAsInt() : point.getAsDouble()));
        }
    }
}
