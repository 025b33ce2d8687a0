// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs many small reads of the store at once, because their time is the store's latency. */
final class InParallel {
    private static final int THREADS = 16;

    /** A blocking read. */
    interface Read<S, T> {
        T apply(S subject) throws IOException;
    }

    private InParallel() {}

    /** Returns the results in the order of the subjects, or throws the first failure. It blocks. */
    static <S, T> List<T> map(Collection<S> subjects, Read<S, T> read) throws IOException {
        try (ExecutorService threads = Executors.newFixedThreadPool(
                THREADS,
                Thread.ofPlatform().name("tailrace-remote-list-", 0).daemon().factory())) {
            List<Future<T>> pending = subjects.stream()
                    .map(subject -> threads.submit(() -> read.apply(subject)))
                    .toList();
            try {
                List<T> results = new ArrayList<>();
                for (Future<T> result : pending) {
                    results.add(result.get());
                }
                return results;
            } finally {
                pending.forEach(it -> it.cancel(false));
            }
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof IOException cause ? cause : new IOException(failed.getCause());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }
}
