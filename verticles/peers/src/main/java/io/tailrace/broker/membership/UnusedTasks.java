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
 * Cancels periodic tasks of Hazelcast 5.7.0 that serve unused features and have no setting.
 *
 * <p>One polls the futures of map loaders, jobs and the management center, with twenty wake-ups a second. Another scans
 * the query caches each second, on three threads. Others count garbage collections and connections for metrics that are
 * off.
 */
public final class UnusedTasks {

    private static final List<String> UNUSED = List.of("CompletableFutureTask", "AccumulatorScannerTask");

    private UnusedTasks() {}

    /**
     * Cancels the tasks of a started member. Call this once, from any thread. Tasks that another version of Hazelcast
     * names or schedules differently keep running.
     */
    public static void end(HazelcastInstance member) {
        scheduled(member).forEach(task -> task.cancel(false));
    }

    /** Returns the unused tasks that are currently scheduled. */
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

    /**
     * Returns the scheduler of the metrics. It must not be shut down: a merge schedules new tasks on it, and fails if
     * that is rejected.
     */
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
