// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.protocol.view.ViewStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/** The metrics of the views that this node leads. */
final class ViewMeters {

    private final MeterRegistry registry;
    private final Map<String, List<Gauge>> gauges = new HashMap<>();

    ViewMeters(MeterRegistry registry) {
        this.registry = registry;
    }

    void add(String view, Supplier<ViewStatus> status) {
        gauges.put(
                view,
                List.of(
                        gauge("rows", "Rows of a view", view, () -> status.get().rows()),
                        gauge(
                                "unreadable.rows",
                                "Rows that a view lacks, because their last record is unreadable",
                                view,
                                () -> status.get().unreadableRows()),
                        gauge(
                                "lag.records",
                                "Offsets of its source that a view has yet to pass",
                                view,
                                () -> status.get().lagRecords()),
                        gauge(
                                "lag.seconds",
                                "Time since a view last had all records of its source",
                                view,
                                () -> status.get().lagMs() / 1e3),
                        gauge(
                                "halted",
                                "1 while a view needs an operator",
                                view,
                                () -> status.get().state() == ViewStatus.State.HALTED ? 1 : 0)));
    }

    /** A negative value is unknown. */
    private Gauge gauge(String name, String description, String view, DoubleSupplier source) {
        return Gauge.builder("tailrace.view." + name, () -> {
                    double value = source.getAsDouble();
                    return value < 0 ? Double.NaN : value;
                })
                .description(description)
                .tag("view", view)
                .register(registry);
    }

    void remove(String view) {
        Objects.requireNonNull(gauges.remove(view)).forEach(registry::remove);
    }
}
