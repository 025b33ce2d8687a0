// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tailrace.broker.metrics.MetricBeans.Attributes;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.management.MBeanServer;
import javax.management.MBeanServerFactory;
import javax.management.ObjectName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** The rates and percentiles behind Kafka's MBeans. */
final class JmxValuesTest {

    private static final String FETCH_TIME = "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=FetchConsumer";

    @Test
    void aRateDecaysOverItsWindow() {
        MovingRate rate = new MovingRate("bytes");
        rate.add(500);
        rate.tick(5);
        assertThat(rate.get()).containsEntry("OneMinuteRate", 100.0);

        rate.tick(60);

        assertThat(rate.get()).containsEntry("Count", 500L);
        assertThat((double) rate.get().get("OneMinuteRate")).isCloseTo(100 / Math.E, within(0.001));
    }

    @Test
    void percentilesLieInTheRightBucketAndForgetOldRequests() {
        NodeMetrics metrics = new NodeMetrics();
        RequestBeans requests = new RequestBeans(metrics.registry(), 1);
        for (int i = 0; i < 100; i++) {
            metrics.listeners().responseSent(ApiKeys.FETCH, 0, TimeUnit.MILLISECONDS.toNanos(i < 90 ? 3 : 300));
        }

        Map<String, Object> times = requests.sample(5).get(FETCH_TIME).get();
        assertThat((double) times.get("50thPercentile")).isBetween(1.0, 5.0);
        assertThat((double) times.get("99thPercentile")).isBetween(100.0, 300.0);
        assertThat((double) times.get("Mean")).isCloseTo(32.7, within(0.001));

        assertThat(requests.sample(5).get(FETCH_TIME).get())
                .containsEntry("99thPercentile", 0.0)
                .containsEntry("Count", 100L);
    }

    @Test
    void beansThatAreGoneAreUnregistered() throws Exception {
        MBeanServer server = MBeanServerFactory.newMBeanServer();
        MetricBeans beans = new MetricBeans(server);
        Attributes one = () -> Map.of("Value", 1);
        beans.replaceAll(Map.of("kafka:name=kept", one, "kafka:name=deleted", one));

        beans.replaceAll(Map.of("kafka:name=kept", () -> Map.of("Value", 2)));

        assertThat(server.queryNames(new ObjectName("kafka:*"), null))
                .containsExactly(new ObjectName("kafka:name=kept"));
        assertThat(server.getAttribute(new ObjectName("kafka:name=kept"), "Value"))
                .isEqualTo(2);
    }
}
