// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.tailrace.client.Producer;
import io.tailrace.client.TailraceClient;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The client of a sender, and the rules for closing it.
 *
 * <p>Programs use {@link KafkaSender#close} in two ways: as a statement, without a subscription, and as the last step of a chain, which
 * calls it before the chain runs. So the call closes the client only if no stream still needs it, and only a subscription is final.
 */
final class SenderClient<K, V> {

    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

    private final SenderOptions<K, V> options;

    /** Creates a new client after a close without a subscription. Null if the client belongs to the program. */
    private final @Nullable Supplier<TailraceClient> factory;

    private TailraceClient client;
    private Producer<K, V> producer;
    private Mono<Void> closing = Mono.empty();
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
    }

    synchronized Mono<Void> close() {
        if (unsubscribedStreams == 0) {
            closeClient();
        } else {
            closeWhenIdle();
        }
        return Mono.defer(this::closeForGood);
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
            closing.subscribe();
        }
    }
}
