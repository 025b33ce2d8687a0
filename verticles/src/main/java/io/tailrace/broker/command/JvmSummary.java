// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import com.sun.management.OperatingSystemMXBean;
import io.netty.util.internal.PlatformDependent;
import io.vertx.core.transport.Transport;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the sizes, the collector and the transport of a node. It asks the JVM, because users can override the launcher. */
final class JvmSummary {

    private static final Logger LOG = LoggerFactory.getLogger(JvmSummary.class);

    /**
     * The minimum heap is {@code -Xmx256m}, because the node's fixed overhead and its record size limits do not scale below that. The
     * threshold is lower because {@link Runtime#maxMemory} excludes a survivor space with some collectors.
     */
    private static final long MIN_HEAP_MIB = 224;

    private JvmSummary() {}

    static void log() {
        boolean hasEpoll = Transport.EPOLL != null && Transport.EPOLL.available();
        LOG.info(
                "max heap {} MiB, max buffers {} MiB, {} cores, {} collector, {} transport",
                Runtime.getRuntime().maxMemory() >> 20,
                PlatformDependent.maxDirectMemory() >> 20,
                Runtime.getRuntime().availableProcessors(),
                collector(),
                hasEpoll ? "epoll" : "NIO");
        excess(Runtime.getRuntime().maxMemory() >> 20, PlatformDependent.maxDirectMemory() >> 20, memoryMib())
                .ifPresent(LOG::warn);
        smallHeap(Runtime.getRuntime().maxMemory() >> 20).ifPresent(LOG::warn);
        if (!hasEpoll && "Linux".equals(System.getProperty("os.name"))) {
            LOG.warn(
                    "epoll is not available on {}, so the node notices broken connections later: {}",
                    System.getProperty("os.arch"),
                    Transport.EPOLL == null
                            ? "its jar is missing"
                            : String.valueOf(Transport.EPOLL.unavailabilityCause()));
        }
        if (Boolean.getBoolean("tailrace.warm-up.skipped")) {
            LOG.info(
                    "there is too little memory to prepare a fast start beside the node; run tailrace warm-up once, with 1.5 GiB free");
        }
    }

    /** Returns a warning if heap and buffers together can outgrow the memory, which is 0 if it is unknown. */
    static Optional<String> excess(long heapMib, long buffersMib, long memoryMib) {
        return memoryMib <= 0 || heapMib + buffersMib <= memoryMib
                ? Optional.empty()
                : Optional.of(
                        "the heap of " + heapMib + " MiB and the buffers of " + buffersMib
                                + " MiB exceed the memory of " + memoryMib
                                + " MiB, so the system can kill the node under load. Lower TAILRACE_HEAP or TAILRACE_DIRECT_MEMORY, or add memory");
    }

    /** Returns a warning if the heap is below the minimum. */
    static Optional<String> smallHeap(long heapMib) {
        return heapMib >= MIN_HEAP_MIB
                ? Optional.empty()
                : Optional.of(
                        "the heap of " + heapMib
                                + " MiB is too small for a node, which can run out of memory under load. Set TAILRACE_HEAP to at least 256m, or add memory");
    }

    /** Prefers the launcher's figure, because the JVM misses the limits of hidden control groups. */
    private static long memoryMib() {
        long ofLauncher = Long.getLong("tailrace.memory.mib", 0);
        return ofLauncher == 0 && ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getTotalMemorySize() >> 20
                : ofLauncher;
    }

    private static String collector() {
        List<GarbageCollectorMXBean> beans = ManagementFactory.getGarbageCollectorMXBeans();
        String name = beans.isEmpty() ? "unknown" : beans.getFirst().getName().split(" ", 2)[0];
        return switch (name) {
            case "Copy", "MarkSweepCompact" -> "Serial";
            case "PS" -> "Parallel";
            default -> name;
        };
    }
}
