// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.decoding;

import io.tailrace.schemas.registry.SchemaLookup;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Handles ids that this node does not know, as a record can arrive before its schema. Workers do not wait for the schema: the work is abandoned, the node catches
 * up with the registry, and the work is repeated. Any thread.
 */
public final class RegistryLag {

    /** After a catch-up that did not find an id, further unknown ids of that subject's records cause none for this time. */
    private static final long PAUSE_NS = TimeUnit.SECONDS.toNanos(5);

    private record Miss(long atNs, boolean unavailable) {
        boolean isOver() {
            return System.nanoTime() - atNs > PAUSE_NS;
        }
    }

    private static final class UnknownIdException extends RuntimeException {
        private final transient Supplier<Future<Void>> catchUp;

        UnknownIdException(Supplier<Future<Void>> catchUp) {
            super("a record names a schema that this node does not know", null, false, false);
            this.catchUp = catchUp;
        }
    }

    private final SchemaLookup registry;
    private final Map<String, Miss> misses = new ConcurrentHashMap<>();

    public RegistryLag(SchemaLookup registry) {
        this.registry = registry;
    }

    /** Starts work that decodes records, and repeats it after each catch-up that it needs. Call it on an event loop. */
    public static <T> Future<T> retrying(Supplier<Future<T>> work) {
        return work.get()
                .recover(failure -> failure instanceof UnknownIdException unknown
                        ? unknown.catchUp.get().compose(done -> retrying(work))
                        : Future.failedFuture(failure));
    }

    SchemaLookup registry() {
        return registry;
    }

    /** Completes on the caller's event loop. */
    Future<Void> catchUp() {
        return Future.fromCompletionStage(registry.catchUp(), Vertx.currentContext());
    }

    /**
     * Abandons the work, unless a recent catch-up for the same subject was in vain.
     *
     * @param isKnown repeats the look-up
     * @return whether that catch-up reached the registry
     */
    boolean confirmUnknown(String subject, BooleanSupplier isKnown) {
        Miss last = misses.get(subject);
        if (last != null && !last.isOver()) {
            return !last.unavailable;
        }
        throw new UnknownIdException(() -> catchUp().transform(caughtUp -> {
            if (!isKnown.getAsBoolean()) {
                misses.values().removeIf(Miss::isOver);
                misses.put(subject, new Miss(System.nanoTime(), caughtUp.failed()));
            }
            return Future.succeededFuture();
        }));
    }
}
