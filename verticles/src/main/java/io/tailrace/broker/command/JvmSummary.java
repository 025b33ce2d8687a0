// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.netty.util.internal.PlatformDependent;
import io.vertx.core.transport.Transport;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the sizes, the collector and the transport of a node. It asks the JVM, because users can override the launcher. */
final class JvmSummary {

    private static final Logger LOG = LoggerFactory.getLogger(JvmSummary.class);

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
