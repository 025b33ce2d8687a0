// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tailrace.broker.metrics.MetricBeans.Attributes;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.protocol.ApiKeys;

/** Kafka's metrics of requests, connections and syncs, from the meters of the node. Not thread-safe. */
final class RequestBeans {

    private static final String REQUESTS = "kafka.network:type=RequestMetrics,name=";

    private final MeterRegistry registry;
    private final int windowSamples;
    private final Map<String, MovingRate> rates = new HashMap<>();
    private final Map<String, RecentTimes> times = new HashMap<>();
    private final MovingRate idleNanos = new MovingRate("percent");
    private long busyNanos;

    /** @param windowSamples how many samples the percentiles cover */
    RequestBeans(MeterRegistry registry, int windowSamples) {
        this.registry = registry;
        this.windowSamples = windowSamples;
        eventLoopLoad();
    }

    /** Returns the beans by object name, after {@code seconds} since the last sample. */
    Map<String, Attributes> sample(double seconds) {
        for (Timer timer : registry.find("tailrace.listener.request").timers()) {
            ApiKeys api = ApiKeys.valueOf(
                    Objects.requireNonNull(timer.getId().getTag("api")).toUpperCase(Locale.ROOT));
            sampleRequests(api.name, timer);
            if (api == ApiKeys.FETCH) {
                sampleRequests("FetchConsumer", timer); // followers have their own protocol
            }
        }
        sampleTimes(
                "kafka.log:type=LogFlushStats,name=LogFlushRateAndTimeMs",
                registry.get("tailrace.log.sync").timer());
        rates.values().forEach(rate -> rate.tick(seconds));
        Map<String, Attributes> beans = new HashMap<>(rates);
        beans.putAll(times);
        beans.put(
                "kafka.server:type=socket-server-metrics",
                () -> Map.of(
                        "connection-count",
                                registry.get("tailrace.listener.connections")
                                        .gauge()
                                        .value(),
                        "connection-creation-total",
                                registry.get("tailrace.listener.connections.opened")
                                        .counter()
                                        .count()));
        sampleIdleTime(seconds, beans);
        return beans;
    }

    private void sampleRequests(String request, Timer timer) {
        rates.computeIfAbsent(REQUESTS + "RequestsPerSec,request=" + request, name -> new MovingRate("requests"))
                .advanceTo(timer.count());
        sampleTimes(REQUESTS + "TotalTimeMs,request=" + request, timer);
    }

    private void sampleTimes(String bean, Timer timer) {
        times.computeIfAbsent(bean, name -> new RecentTimes(windowSamples)).add(timer.takeSnapshot());
    }

    /** Event loops do the work of both of Kafka's thread pools. Kafka counts idle nanoseconds, and reports their rate per nanosecond. */
    private void sampleIdleTime(double seconds, Map<String, Attributes> beans) {
        double idle = Math.clamp(1 - eventLoopLoad() / 1e9 / seconds, 0, 1);
        idleNanos.add((long) (idle * seconds * 1e9));
        idleNanos.tick(seconds);
        Map<String, Object> handlers = new HashMap<>(idleNanos.get());
        handlers.replaceAll((name, value) -> value instanceof Double perSecond ? (Object) (perSecond / 1e9) : value);
        handlers.put("RateUnit", "NANOSECONDS");
        beans.put("kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent", () -> handlers);
        beans.put("kafka.network:type=SocketServer,name=NetworkProcessorAvgIdlePercent", () -> Map.of("Value", idle));
    }

    /** Returns the mean CPU time of the event loops since the last call, in nanoseconds. */
    private double eventLoopLoad() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long total = 0;
        int loops = 0;
        for (ThreadInfo thread : threads.getThreadInfo(threads.getAllThreadIds())) {
            if (thread != null && thread.getThreadName().startsWith("vert.x-eventloop-thread")) {
                total += Math.max(0, threads.getThreadCpuTime(thread.getThreadId()));
                loops++;
            }
        }
        long used = total - busyNanos;
        busyNanos = total;
        return (double) used / Math.max(1, loops);
    }
}
