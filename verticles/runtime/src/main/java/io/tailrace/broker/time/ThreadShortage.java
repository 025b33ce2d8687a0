// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.time;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats the starts of threads that the system has refused, as at a container's limit of processes. The JVM reports
 * such a refusal as an {@link OutOfMemoryError}, which would lose the task that needed the thread. Thread-safe.
 */
public final class ThreadShortage {

    private static final Logger LOG = LoggerFactory.getLogger(ThreadShortage.class);

    private static final String REASON =
            "the system refuses further threads: raise the limit with ulimit -u, TasksMax of systemd, or the container's limit of processes";

    private static final long RETRY_MS = 1_000;

    /** At most one start for each pool or thread. */
    private static final Set<Runnable> REFUSED = ConcurrentHashMap.newKeySet();

    /** Starts with the first pool, because it cannot be started when it is needed. */
    private static final class Retries {
        static final ScheduledExecutorService THREAD = Workers.scheduled("tailrace-thread-starter");
    }

    private ThreadShortage() {}

    /** Runs an action that starts a thread, and repeats it in the background until the system allows that. */
    public static void start(Runnable action) {
        ScheduledExecutorService retries = Retries.THREAD;
        if (!REFUSED.contains(action) && !tryStart(action)) {
            if (!isActive()) {
                LOG.warn(REASON);
            }
            if (REFUSED.add(action)) {
                retryLater(retries, action);
            }
        }
    }

    private static void retryLater(ScheduledExecutorService retries, Runnable action) {
        Runnable retry = () -> {
            if (tryStart(action)) {
                REFUSED.remove(action);
            } else {
                retryLater(retries, action);
            }
        };
        Future<?> unused = retries.schedule(retry, RETRY_MS, TimeUnit.MILLISECONDS);
    }

    private static boolean tryStart(Runnable action) {
        try {
            action.run();
            return true;
        } catch (OutOfMemoryError refused) {
            LOG.debug("cannot start a thread", refused);
            return false;
        }
    }

    /** Returns true while a thread waits for its start. */
    public static boolean isActive() {
        return !REFUSED.isEmpty();
    }

    /** Returns a message for the status while a thread waits for its start. */
    public static List<String> problems() {
        return isActive() ? List.of(REASON) : List.of();
    }
}
