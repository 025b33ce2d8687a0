// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.schemas;

import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.protocol.time.SteadyClock;
import io.tailrace.schemas.registry.RegistryError;
import io.tailrace.schemas.registry.RegistryException;
import io.tailrace.schemas.registry.RegistryRecord;
import io.tailrace.schemas.registry.RegistryState;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads {@code _schemas} from its leader, and applies the committed records to the state. When it has caught up, it
 * waits for more in a long poll. A recreated topic gets a new instance.
 *
 * <p>Runs on the registry's context; {@link #state} and {@link #isLoaded} are thread-safe.
 */
final class SchemaTail {

    private static final Logger LOG = LoggerFactory.getLogger(SchemaTail.class);

    private static final int READ_BYTES = 1 << 20;
    private static final long READ_WAIT_MS = 60_000;
    private static final long FIRST_PAUSE_MS = 20;
    private static final long LAST_PAUSE_MS = 1_000;
    private static final int ANY_EPOCH = -1;

    private record Waiter(long offset, Promise<Void> reached) {}

    private final RegistryDependencies deps;
    private final PartitionKey partition;
    private final long maxBytes;
    private final Set<Waiter> waiters = new HashSet<>();
    private volatile RegistryState state = new RegistryState();
    private volatile boolean isLoaded;
    private long offset;
    private long pauseMs = FIRST_PAUSE_MS;

    /** Why the tail has ended; null while it runs. */
    private @Nullable RegistryException end;

    /** @param maxBytes the tail ends if the state grows larger */
    SchemaTail(RegistryDependencies deps, PartitionKey partition, long maxBytes) {
        this.deps = deps;
        this.partition = partition;
        this.maxBytes = maxBytes;
    }

    PartitionKey partition() {
        return partition;
    }

    RegistryState state() {
        return state;
    }

    /** Returns true once the topic has been read to its end. Before that, any subject may be missing from the state. */
    boolean isLoaded() {
        return isLoaded;
    }

    /** Completes when the records before {@code wanted} are applied, or fails after the timeout. */
    Future<Void> reach(long wanted, long timeoutMs) {
        if (end != null) {
            return Future.failedFuture(end);
        }
        if (wanted <= offset && isLoaded) {
            return Future.succeededFuture();
        }
        Waiter waiter = new Waiter(wanted, Promise.promise());
        waiters.add(waiter);
        long timer = deps.vertx().setTimer(Math.max(1, timeoutMs), late -> waiter.reached()
                .tryFail(RegistryError.TIMED_OUT.because(
                        "This node has read " + RegistryRecord.TOPIC + " to offset " + offset + " of " + wanted)));
        return waiter.reached().future().andThen(done -> {
            deps.vertx().cancelTimer(timer);
            waiters.remove(waiter);
        });
    }

    void stop(RegistryException reason) {
        end = reason;
        isLoaded = false;
        List.copyOf(waiters).forEach(waiter -> waiter.reached().tryFail(reason));
    }

    /** Reads until {@link #stop}. */
    void follow() {
        if (end != null) {
            return;
        }
        Read read = new Read(
                Isolation.READ_COMMITTED,
                isLoaded ? SteadyClock.nowMs() + READ_WAIT_MS : 0,
                new ReadGate(1),
                new ByteBudget(READ_BYTES),
                List.of(new Read.Part(partition, offset, READ_BYTES, ANY_EPOCH, ANY_EPOCH)));
        (isLoaded ? Future.succeededFuture(0L) : offset(ListOffsetsRequest.LATEST_TIMESTAMP))
                .compose(endOffset -> deps.logs()
                        .ask(partition, read)
                        .compose(reply -> take(reply.results().getFirst()))
                        .map(endOffset))
                .onSuccess(this::proceed)
                .onFailure(this::retry);
    }

    private Future<Long> offset(long timestamp) {
        return deps.offset(partition, timestamp)
                .compose(found -> found.error() == Errors.NONE
                        ? Future.succeededFuture(found.offset())
                        : Future.failedFuture(found.error().name()));
    }

    private Future<Void> take(Read.Result read) {
        if (read.error() == Errors.NONE && !read.records().isEmpty()) {
            long from = offset;
            RegistryState target = state;
            return deps.vertx()
                    .executeBlocking(() -> SchemaBatches.apply(read, from, target, maxBytes), false)
                    .onSuccess(next -> offset = next)
                    .mapEmpty();
        }
        read.records().release();
        if (read.error() == Errors.OFFSET_OUT_OF_RANGE) {
            return offset(ListOffsetsRequest.EARLIEST_TIMESTAMP).compose(this::reload);
        }
        if (read.error() != Errors.NONE) {
            return Future.failedFuture(read.error().name());
        }
        offset = Math.max(offset, read.lastStableOffset()); // compaction may have removed the last records
        return Future.succeededFuture();
    }

    /**
     * Discards the state and restarts at {@code startOffset}, after a read was out of range. That happens if the log
     * has lost records, or begins after offset 0.
     */
    private Future<Void> reload(long startOffset) {
        if (offset > 0) {
            LOG.warn("{} no longer has offset {}; the schema registry loads it again", RegistryRecord.TOPIC, offset);
        }
        isLoaded = false;
        state = new RegistryState();
        offset = startOffset;
        return Future.failedFuture("the log begins at offset " + startOffset);
    }

    private void proceed(long endOffset) {
        pauseMs = FIRST_PAUSE_MS;
        if (end == null && (isLoaded || offset >= endOffset)) {
            isLoaded = true;
            waiters.stream().filter(it -> it.offset() <= offset).toList().forEach(it -> it.reached()
                    .tryComplete());
        }
        follow();
    }

    private void retry(Throwable failure) {
        if (end != null) {
            return;
        }
        if (failure instanceof RegistryException tooLarge) {
            LOG.error("the schema registry has stopped: {}", tooLarge.getMessage());
            stop(tooLarge);
            return;
        }
        if (pauseMs < LAST_PAUSE_MS && 2 * pauseMs >= LAST_PAUSE_MS) {
            LOG.warn("the schema registry cannot read {}, and retries: {}", RegistryRecord.TOPIC, failure.toString());
        }
        deps.vertx().setTimer(pauseMs, due -> follow());
        pauseMs = Math.min(LAST_PAUSE_MS, 2 * pauseMs);
    }
}
