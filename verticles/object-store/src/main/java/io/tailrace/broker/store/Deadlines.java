// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import io.tailrace.protocol.time.SteadyClock;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/** Waits for results on a thread that may block, each for a limited time. Closing ends all waits. */
public final class Deadlines implements AutoCloseable {

    private final Set<CompletableFuture<?>> waiting = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /**
     * Returns the result, or throws the failure as an {@link IOException}.
     *
     * @param party the source of the result, for the message of a timeout
     */
    public <T> T await(CompletionStage<T> stage, long timeoutMs, String party) throws IOException {
        long startMs = SteadyClock.nowMs();
        return await(stage, timeoutMs, party, () -> startMs);
    }

    /**
     * Like {@link #await(CompletionStage, long, String)}, but times out only after a silence of that length.
     *
     * @param progressMs returns the time of the latest progress, on the steady clock
     */
    <T> T await(CompletionStage<T> stage, long timeoutMs, String party, LongSupplier progressMs) throws IOException {
        CompletableFuture<T> result = stage.toCompletableFuture().copy();
        waiting.add(result);
        try {
            if (closed) {
                throw new CancellationException();
            }
            while (true) {
                long seenMs = progressMs.getAsLong();
                try {
                    return result.get(timeoutMs - Math.max(0, SteadyClock.nowMs() - seenMs), TimeUnit.MILLISECONDS);
                } catch (TimeoutException late) {
                    if (progressMs.getAsLong() == seenMs) {
                        throw late;
                    }
                }
            }
        } catch (TimeoutException silent) {
            throw new IOException(party + " did not respond within " + timeoutMs + " ms", silent);
        } catch (ExecutionException failed) {
            Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
            throw cause instanceof IOException io ? io : new IOException(party + ": " + reason(cause), cause);
        } catch (CancellationException stopped) {
            throw new StoppedException("stopped while waiting for " + party, stopped);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for " + party, interrupted);
        } finally {
            waiting.remove(result);
        }
    }

    /** Sleeps for a time, or throws if this object is closed meanwhile. */
    public void pause(long ms) throws IOException {
        await(
                new CompletableFuture<Boolean>().completeOnTimeout(true, ms, TimeUnit.MILLISECONDS),
                Long.MAX_VALUE,
                "a pause");
    }

    /**
     * Describes a failure for an operator. It adds the cause to file system exceptions, whose message is often only a
     * file name.
     */
    public static String reason(Throwable failure) {
        return switch (failure) {
            case AccessDeniedException it -> it.getFile() + ": permission denied";
            case NoSuchFileException it -> it.getFile() + " does not exist";
            case FileAlreadyExistsException it -> it.getFile() + " is a file, not a directory";
            default -> Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        };
    }

    @Override
    public void close() {
        closed = true;
        waiting.forEach(result -> result.cancel(false));
    }
}
