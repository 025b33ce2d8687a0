// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.time;

import java.nio.file.FileSystemException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets an operation on a file wait while the process has no free descriptor. */
public final class DescriptorShortage {

    private static final Logger LOG = LoggerFactory.getLogger(DescriptorShortage.class);

    private static final long RETRY_MS = 20;

    /** The wait ends after 30 s, because the waiting thread itself may hold the descriptors. */
    private static final int MAX_ATTEMPTS = 1_500;

    /** An operation that has no effect if it cannot open its file. */
    public interface Operation<T, E extends Throwable> {
        T run() throws E;
    }

    private DescriptorShortage() {}

    /** Repeats the operation while it lacks a descriptor. Blocks. */
    public static <T, E extends Throwable> T retry(Operation<T, E> operation) throws E {
        for (int attempt = 1; ; attempt++) {
            try {
                return operation.run();
            } catch (Throwable e) {
                if (!isCauseOf(e) || attempt == MAX_ATTEMPTS) {
                    throw e;
                }
                if (attempt == 1) {
                    LOG.warn("{}; retrying. Raise the limit with ulimit -n, or LimitNOFILE of systemd", e.getMessage());
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
            }
        }
    }

    public static boolean isCauseOf(Throwable failure) {
        return Objects.requireNonNullElse(failure.getCause(), failure) instanceof FileSystemException cause
                && String.valueOf(cause.getReason()).startsWith("Too many open files");
    }
}
