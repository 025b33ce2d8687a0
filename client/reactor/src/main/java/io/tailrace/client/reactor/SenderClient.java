// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.tailrace.client.Producer;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Context;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The client of a sender, and the rules for closing it.
 *
 * <p>Programs use {@link KafkaSender#close} in two ways: as a statement, without a subscription, and as the last step of a chain, which
 * calls it before the chain runs. So the call closes the client only if no stream still needs it, and only a subscription is final.
 */
final class SenderClient<K, V> {

    private static final Logger log = LoggerFactory.getLogger(KafkaSender.class);
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

    /** How long an exiting JVM waits beyond the close timeout, so that streams can report their failures. */
    private static final Duration EXIT_MARGIN = Duration.ofSeconds(2);

    private final SenderOptions<K, V> options;

    /** Creates a new client after a close without a subscription. Null if the client belongs to the program. */
    private final @Nullable Supplier<TailraceClient> factory;

    private TailraceClient client;
    private Producer<K, V> producer;
    private Mono<Void> closing = Mono.empty();
    /** Holds up the exit of the JVM from a call of {@code close} until the client is closed. */
    private @Nullable Thread exitHook;

    private int unsubscribedStreams;
    private int runningStreams;
    private boolean isOpen = true;
    private boolean isClosedForGood;

    SenderClient(TailraceClient client, @Nullable Supplier<TailraceClient> factory, SenderOptions<K, V> options) {
        this.options = options;
        this.factory = factory;
        this.client = client;
        this.producer = producerOf(client, options);
    }

    private static <K, V> Producer<K, V> producerOf(TailraceClient client, SenderOptions<K, V> options) {
        return options.properties().apply(client.producer(options.keys(), options.values()));
    }

    synchronized TailraceClient client() {
        reopen();
        return client;
    }

    synchronized Producer<K, V> producer() {
        reopen();
        return producer;
    }

    private void reopen() {
        if (!isOpen && !isClosedForGood && factory != null) {
            isOpen = true;
            client = factory.get();
            producer = producerOf(client, options);
            closeWhenIdle();
        }
    }

    /** Returns the stream, and counts it as a user of the client from now until it ends. */
    synchronized <T> Flux<T> track(Flux<T> stream) {
        unsubscribedStreams++;
        AtomicBoolean isFirst = new AtomicBoolean(true);
        return stream.doFirst(() -> subscribed(isFirst.getAndSet(false))).doFinally(signal -> terminated());
    }

    private synchronized void subscribed(boolean isFirst) {
        runningStreams++;
        if (isFirst) {
            unsubscribedStreams--;
        }
    }

    private synchronized void terminated() {
        runningStreams--;
        notifyAll();
    }

    Mono<Void> close() {
        boolean isExiting;
        synchronized (this) {
            isExiting = isOpen && !addExitHook();
            if (unsubscribedStreams == 0) {
                closeClient();
            } else {
                closeWhenIdle();
            }
            isExiting &= !isOpen;
        }
        if (isExiting && !Context.isOnEventLoopThread() && !Schedulers.isInNonBlockingThread()) {
            awaitClosed(); // the caller may be a shutdown hook, and nothing else would wait
        }
        return Mono.defer(this::closeForGood);
    }

    /** Returns false if the JVM is exiting already. */
    private boolean addExitHook() {
        try {
            if (exitHook == null) {
                Thread hook = new Thread(this::awaitClosed, "tailrace-sender-close");
                Runtime.getRuntime().addShutdownHook(hook);
                exitHook = hook;
            }
            return true;
        } catch (IllegalStateException exiting) {
            return false;
        }
    }

    private synchronized void removeExitHook() {
        try {
            if (exitHook != null && !isOpen) {
                Runtime.getRuntime().removeShutdownHook(exitHook);
                exitHook = null;
            }
        } catch (IllegalStateException exiting) {
            // The hook is running, and ends by itself.
        }
    }

    /** Blocks until the records in flight are written or have failed. The client's threads may be daemons. */
    private void awaitClosed() {
        try {
            closeForGood()
                    .timeout(options.closeTimeout())
                    .onErrorComplete(TimeoutException.class)
                    .block();
            awaitStreams();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void awaitStreams() throws InterruptedException {
        long endNanos = System.nanoTime() + EXIT_MARGIN.toNanos();
        while (runningStreams > 0 && endNanos - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
        }
        if (runningStreams > 0) {
            log.warn("the program exits before {} streams of a closed sender have ended", runningStreams);
        }
    }

    private synchronized Mono<Void> closeForGood() {
        isClosedForGood = true;
        closeClient();
        return closing;
    }

    /** Releases the connections even if the program never subscribes to a stream, or to the result of {@code close}. */
    private void closeWhenIdle() {
        Mono.delay(IDLE_TIMEOUT).subscribe(tick -> closeIfIdle());
    }

    private synchronized void closeIfIdle() {
        if (runningStreams == 0) {
            closeClient();
        } else if (isOpen) {
            closeWhenIdle();
        }
    }

    private void closeClient() {
        if (isOpen) {
            isOpen = false;
            closing = Mono.when(closing, Monos.<Void>of(client.close(options.closeTimeout())))
                    .cache();
            closing.doFinally(signal -> removeExitHook()).subscribe();
        }
    }
}
