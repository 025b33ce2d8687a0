// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.tailrace.client.ClientHealth.Reading;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Reports a client's lag for each partition to Micrometer, and counts its retries, dead letters and skipped records.
 * Quarkus and Spring Boot bind it automatically if it is a bean.
 *
 * <pre>{@code
 * new ClientMeters(client).bindTo(registry);
 * }</pre>
 *
 * <p>The gauges show the values of {@link TailraceClient#health}, which are refreshed every 15 seconds until the client
 * closes. Requires {@code io.micrometer:micrometer-core}.
 */
public final class ClientMeters implements MeterBinder {

    private static final Duration PERIOD = Duration.ofSeconds(15);

    private final TailraceClient client;

    public ClientMeters(TailraceClient client) {
        this.client = client;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        MultiGauge lag = MultiGauge.builder("tailrace.client.lag")
                .description("Records from the position of a stream to the end of the partition")
                .baseUnit("records")
                .register(registry);
        MultiGauge oldestOpen = MultiGauge.builder("tailrace.client.oldest.open")
                .description("Age of the oldest record that was delivered and is not acknowledged")
                .baseUnit("seconds")
                .register(registry);
        client.watchFailures((name, group, topic, amount) -> registry.counter(
                        name, "client", client.id(), "group", group, "topic", topic)
                .increment((double) amount));
        client.watchHealth(PERIOD, health -> {
            List<Reading> known =
                    health.reading().stream().filter(each -> each.lag() >= 0).toList();
            lag.register(rows(known, Reading::lag), true);
            oldestOpen.register(rows(health.reading(), each -> each.oldestOpen().toMillis() / 1e3), true);
        });
    }

    /**
     * Builds one row for each partition. If several streams read a partition without a group, the row has the highest
     * value.
     */
    private Iterable<Row<?>> rows(List<Reading> readings, ToDoubleFunction<Reading> value) {
        Map<Tags, Double> highest = new HashMap<>();
        readings.forEach(each -> highest.merge(tags(each), value.applyAsDouble(each), Math::max));
        return highest.entrySet().stream()
                .<Row<?>>map(each -> Row.of(each.getKey(), each.getValue()))
                .toList();
    }

    private Tags tags(Reading reading) {
        return Tags.of(
                "client", client.id(),
                "group", reading.group().orElse(""),
                "topic", reading.partition().topic(),
                "partition", String.valueOf(reading.partition().partition()));
    }
}
