// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.internal.metrics.impl.MetricsRegistryImpl;
import com.hazelcast.spi.impl.NodeEngineImpl;
import com.hazelcast.spi.impl.executionservice.impl.ExecutionServiceImpl;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.stream.Stream;

/**
 * Ends what Hazelcast (5.7.0) does all the time for parts of it that are not in use here, where no setting does.
 *
 * <p>It looks ten times a second whether futures are done that map loaders, jobs and its management center wait for: twenty wake-ups a second, as
 * one thread hands that to another. There are none of the three here. Each second it looks through the caches of queries, of which there are none either, on three threads; and it counts
 * collections of garbage, connections and the like, for metrics that are off.
 */
public final class UnusedTasks {

    private static final List<String> UNUSED = List.of("CompletableFutureTask", "AccumulatorScannerTask");

    private UnusedTasks() {}

    /** To be called once for a member that has started; from any thread. What another version calls or schedules otherwise goes on. */
    public static void end(HazelcastInstance member) {
        scheduled(member).forEach(task -> task.cancel(false));
    }

    /** Those of the tasks that are waiting for their next time. */
    static List<Future<?>> scheduled(HazelcastInstance member) {
        if (!(member instanceof HazelcastInstanceProxy proxy)) {
            return List.of();
        }
        NodeEngineImpl engine = proxy.getOriginal().node.getNodeEngine();
        List<Future<?>> tasks = new ArrayList<>();
        if (engine.getExecutionService() instanceof ExecutionServiceImpl known) {
            waiting(known.getScheduledExecutorService())
                    .filter(task -> UNUSED.stream().anyMatch(task.toString()::contains))
                    .forEach(tasks::add);
        }
        if (engine.getMetricsRegistry() instanceof MetricsRegistryImpl registry) {
            counters(registry).stream().flatMap(UnusedTasks::waiting).forEach(tasks::add);
        }
        return tasks;
    }

    private static Stream<Future<?>> waiting(ScheduledThreadPoolExecutor executor) {
        return executor.getQueue().stream()
                .flatMap(it -> it instanceof Future<?> task ? Stream.of(task) : Stream.empty());
    }

    /** Only its tasks may go: when islands merge, Hazelcast schedules more of them, and stops merging if it cannot. */
    private static Optional<ScheduledThreadPoolExecutor> counters(MetricsRegistryImpl registry) {
        try {
            Field scheduler = MetricsRegistryImpl.class.getDeclaredField("scheduler");
            scheduler.setAccessible(true);
            return scheduler.get(registry) instanceof ScheduledThreadPoolExecutor known
                    ? Optional.of(known)
                    : Optional.empty();
        } catch (NoSuchFieldException | IllegalAccessException anotherVersion) {
            return Optional.empty();
        }
    }
}
