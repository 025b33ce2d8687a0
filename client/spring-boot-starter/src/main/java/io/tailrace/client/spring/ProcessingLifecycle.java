// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.Processing;
import io.tailrace.client.TailraceClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Starts the {@link Processing} beans after the rest of the application, and ends the members of all groups before it.
 * The clients stay open, because web requests and other beans may still send.
 */
final class ProcessingLifecycle implements SmartLifecycle {

    private static final Logger log = LoggerFactory.getLogger(ProcessingLifecycle.class);

    /** Above the phases of web servers, executors and connection pools, which the work may use. */
    private static final int PHASE = DEFAULT_PHASE - 100;

    private final ListableBeanFactory beans;
    private final boolean startsProcessings;
    private final Duration timeout;
    private final @Nullable Duration restartDelay;

    /** The number of stops, so that a restart that was planned before a stop never runs. Guarded by this. */
    private int stopCount;

    /** Found at the start, because Spring creates no bean during a shutdown. */
    private volatile List<TailraceClient> clients = List.of();

    private volatile boolean isRunning;

    /** @param restartDelay the pause after which a failed processing starts again, or null for never */
    ProcessingLifecycle(
            ListableBeanFactory beans, boolean startsProcessings, Duration timeout, @Nullable Duration restartDelay) {
        if (restartDelay != null && restartDelay.toMillis() <= 0) {
            throw new IllegalArgumentException("tailrace.restart-delay must be positive, such as 10s");
        }
        this.restartDelay = restartDelay;
        this.beans = beans;
        this.startsProcessings = startsProcessings;
        this.timeout = timeout;
    }

    @Override
    public void start() {
        clients = List.copyOf(beans.getBeansOfType(TailraceClient.class).values());
        // Set first, so that Spring stops the earlier processings if a later one cannot start.
        isRunning = true;
        if (startsProcessings) {
            beans.getBeansOfType(Processing.class).forEach((name, processing) -> start(name, processing));
        }
    }

    private synchronized void start(String name, Processing<?, ?> processing) {
        int stopsAtStart = stopCount;
        Uni<Void> run;
        try {
            run = processing.run();
        } catch (IllegalStateException incomplete) {
            throw new IllegalStateException("the bean " + name + " cannot run: " + incomplete.getMessage(), incomplete);
        }
        run.subscribe().with(ended -> log.info("processing {} has finished", name), failure -> {
            log.error("processing {} has stopped with a failure", name, failure);
            if (restartDelay != null) {
                CompletableFuture.delayedExecutor(restartDelay.toMillis(), TimeUnit.MILLISECONDS)
                        .execute(() -> restart(name, processing, stopsAtStart));
            }
        });
        log.info("processing {} has started", name);
    }

    private synchronized void restart(String name, Processing<?, ?> processing, int stopsAtStart) {
        if (stopCount == stopsAtStart) {
            start(name, processing);
        }
    }

    /** Blocks instead of calling back, so that the timeout of Spring's shutdown phases cannot cut the work short. */
    @Override
    public void stop() {
        synchronized (this) {
            stopCount++;
        }
        isRunning = false;
        CompletableFuture.allOf(clients.stream().map(this::leaveGroups).toArray(CompletableFuture<?>[]::new))
                .join();
    }

    private CompletableFuture<Void> leaveGroups(TailraceClient client) {
        return client.leaveGroups(timeout)
                .ifNoItem()
                .after(timeout.plus(ClientCloser.MARGIN))
                .fail()
                .onFailure()
                .invoke(late -> log.warn(
                        "work has not finished within tailrace.shutdown-timeout ({} ms), so its records will be processed again: {}",
                        timeout.toMillis(),
                        late.toString()))
                .onFailure()
                .recoverWithNull()
                .subscribeAsCompletionStage();
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public int getPhase() {
        return PHASE;
    }

    /**
     * Overrides a method of Spring 7, which pauses cached test contexts. Streams that the application has subscribed
     * itself would not come back after a pause.
     */
    public boolean isPauseable() {
        return false;
    }
}
