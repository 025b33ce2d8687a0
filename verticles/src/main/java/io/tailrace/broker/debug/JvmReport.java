// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.debug;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MonitorInfo;
import java.lang.management.ThreadInfo;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/** Describes this process. It omits the command line, the environment and the system properties, which may hold secrets. */
final class JvmReport {

    private JvmReport() {}

    static String versions() {
        String version =
                Objects.requireNonNullElse(JvmReport.class.getPackage().getImplementationVersion(), "development");
        Runtime runtime = Runtime.getRuntime();
        List<String> lines = List.of(
                "tailrace: " + version,
                "java: " + Runtime.version() + " (" + System.getProperty("java.vendor") + ")",
                "system: " + System.getProperty("os.name") + " " + System.getProperty("os.version") + " "
                        + System.getProperty("os.arch"),
                "processors: " + runtime.availableProcessors(),
                "max heap: " + (runtime.maxMemory() >> 20) + " MiB",
                "collectors: "
                        + ManagementFactory.getGarbageCollectorMXBeans().stream()
                                .map(GarbageCollectorMXBean::getName)
                                .collect(Collectors.joining(", ")),
                "uptime: "
                        + Duration.ofMillis(ManagementFactory.getRuntimeMXBean().getUptime())
                                .toSeconds() + " s");
        return String.join("\n", lines) + "\n";
    }

    /** Returns the stacks of all platform threads, much as {@code jstack} prints them. */
    static String threads() {
        ThreadInfo[] threads = ManagementFactory.getThreadMXBean().dumpAllThreads(true, false);
        Arrays.sort(threads, Comparator.comparing(ThreadInfo::getThreadName));
        StringBuilder text = new StringBuilder();
        for (ThreadInfo thread : threads) {
            append(thread, text);
        }
        return text.toString();
    }

    /** {@link ThreadInfo#toString} would stop after eight frames. */
    private static void append(ThreadInfo thread, StringBuilder text) {
        text.append('"').append(thread.getThreadName()).append("\" #").append(thread.getThreadId());
        text.append("\n   java.lang.Thread.State: ")
                .append(thread.getThreadState())
                .append('\n');
        StackTraceElement[] frames = thread.getStackTrace();
        for (int depth = 0; depth < frames.length; depth++) {
            text.append("\tat ").append(frames[depth]).append('\n');
            if (depth == 0 && thread.getLockName() != null) {
                String owner = thread.getLockOwnerName();
                text.append("\t- waiting on ").append(thread.getLockName());
                text.append(owner == null ? "" : " owned by \"" + owner + '"').append('\n');
            }
            for (MonitorInfo monitor : thread.getLockedMonitors()) {
                if (monitor.getLockedStackDepth() == depth) {
                    text.append("\t- locked ").append(monitor).append('\n');
                }
            }
        }
        text.append('\n');
    }
}
