// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/** Finds the first of several servers that responds, without waiting for the timeouts of those that hang. */
public final class FirstResponse {

    /** How long a server is tried alone. A healthy one responds within this time, so the others see no connection. */
    private static final long HEAD_START_MS = 500;

    private FirstResponse() {}

    /**
     * Tries the servers in order, and returns the first result. The next attempt starts when the previous one fails or
     * is slow. If all fail, this throws the failure of the first server.
     *
     * @param servers at least one
     * @param attempt runs on other threads, possibly for several servers at once, so it must not change a server
     * @param discard releases the results of the other attempts, also after this method has returned
     */
    public static <S, R> R of(List<S> servers, Function<S, R> attempt, Consumer<R> discard) {
        if (servers.size() == 1) {
            return attempt.apply(servers.getFirst());
        }
        CompletableFuture<R> winner = new CompletableFuture<>();
        List<CompletableFuture<Void>> attempts = new ArrayList<>();
        for (int i = 0; i < servers.size() && !winner.isDone(); i++) {
            S server = servers.get(i);
            CompletableFuture<Void> running = CompletableFuture.runAsync(
                    () -> {
                        R result = attempt.apply(server);
                        if (!winner.complete(result)) {
                            discard.accept(result);
                        }
                    },
                    Thread.ofPlatform().name("connect to " + server).daemon()::start);
            attempts.add(running);
            awaitEither(winner, running.copy().orTimeout(HEAD_START_MS, TimeUnit.MILLISECONDS));
        }
        awaitEither(winner, CompletableFuture.allOf(attempts.toArray(CompletableFuture[]::new)));
        if (winner.isDone()) {
            return winner.join();
        }
        Throwable first = attempts.getFirst().exceptionNow();
        throw first instanceof RuntimeException failure ? failure : new CompletionException(first);
    }

    private static void awaitEither(CompletableFuture<?> one, CompletableFuture<?> other) {
        CompletableFuture.anyOf(one, other).exceptionally(reportedLater -> null).join();
    }
}
