// SPDX-License-Identifier: Apache-2.0
package org.apache.ratis.util;

import io.tailrace.broker.time.DescriptorShortage;
import java.util.function.Supplier;
import org.apache.ratis.util.function.CheckedRunnable;
import org.apache.ratis.util.function.CheckedSupplier;
import org.slf4j.Logger;

/**
 * Replaces Ratis' interface of the same name, through which Ratis opens its files, with one that waits for a descriptor.
 * Ratis closes its log for good if it cannot open a segment. Only the methods that its server calls are here.
 */
public interface LogUtils {

    /** Runs an operation on a file, and logs its failure. */
    static <T, E extends Throwable> T supplyAndLog(Logger log, CheckedSupplier<T, E> operation, Supplier<String> name)
            throws E {
        try {
            return DescriptorShortage.retry(operation::get);
        } catch (Throwable failure) {
            log.warn("{} has failed: {}", name.get(), failure.toString());
            throw failure;
        }
    }

    /** Like {@link #supplyAndLog}, without a result. */
    static <E extends Throwable> void runAndLog(Logger log, CheckedRunnable<E> operation, Supplier<String> name)
            throws E {
        CheckedSupplier<Boolean, E> withResult = () -> {
            operation.run();
            return true;
        };
        supplyAndLog(log, withResult, name);
    }

    /** Returns a task that logs its failure. It is not repeated, because it may have had other effects. */
    static Runnable newRunnable(Logger log, Runnable task, Supplier<String> name) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException failure) {
                log.warn("{} has failed: {}", name.get(), failure.toString());
                throw failure;
            }
        };
    }

    /** Logs a voter's failure to respond in an election. */
    static void infoOrTrace(Logger log, Supplier<String> message, Throwable failure) {
        log.info("{}: {}", message.get(), failure.toString());
    }
}
