// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.decoding;

import io.tailrace.schemas.registry.SchemaLookup;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Handles ids that this node does not know, as a record can arrive before its schema. Workers do not wait for the schema: the work is abandoned, the node catches
 * up with the registry, and the work is repeated. Any thread.
 */
public final class RegistryLag {

    /** An id that a catch-up did not find causes no further one for this time. */
    private static final long PAUSE_NS = TimeUnit.SECONDS.toNanos(5);

    /** A subject with so many unknown ids has binary records of another kind. Its further ids cause no catch-up during the pause. */
    static final int MOST_IDS = 8;

    /** @param ids the numbers and GUIDs that catch-ups did not find */
    private record Miss(long atNs, boolean unavailable, Set<Object> ids) {
        boolean covers(Object id) {
            return !isOver() && (unavailable || ids.contains(id) || ids.size() >= MOST_IDS);
        }

        Miss after(Miss earlier) {
            Set<Object> all = new HashSet<>(earlier.ids);
            all.addAll(ids);
            return new Miss(atNs, unavailable, all);
        }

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
     * Abandons the work, unless a recent catch-up did not find this id.
     *
     * @param id a number or a GUID
     * @param isKnown repeats the look-up
     * @return whether that catch-up reached the registry
     */
    boolean confirmUnknown(String subject, Object id, BooleanSupplier isKnown) {
        Miss last = misses.get(subject);
        if (last != null && last.covers(id)) {
            return !last.unavailable;
        }
        throw new UnknownIdException(() -> catchUp().transform(caughtUp -> {
            if (!isKnown.getAsBoolean()) {
                misses.values().removeIf(Miss::isOver);
                Miss miss = new Miss(System.nanoTime(), caughtUp.failed(), Set.of(id));
                misses.merge(subject, miss, (earlier, later) -> later.after(earlier));
            }
            return Future.succeededFuture();
        }));
    }
}
