// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.broker.AnyBroker.name;
import static io.tailrace.support.Eventually.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.smallrye.mutiny.Multi;
import io.tailrace.client.Consumer;
import io.tailrace.client.Delivery;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.lang.management.ManagementFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The memory that the reactive client allocates for a record of 100 bytes: with one object more this fails. */
class ReactiveCostIT {

    private static final int RECORDS = 20_000;
    private static final int ROUNDS = 20;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @RegisterExtension
    private static final ReactiveFixture fixture =
            new ReactiveFixture(() -> Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1)));

    @Test
    void aRecordCostsNoMoreThanItsPartsNeed() throws Exception {
        String topic = name("cost");
        fixture.broker().topic(topic, 1);
        Producer<byte[], byte[]> producer =
                fixture.client().producer(new ByteArraySerializer(), new ByteArraySerializer());
        Consumer<byte[], byte[]> consumer =
                fixture.client().consumer(new ByteArrayDeserializer(), new ByteArrayDeserializer());
        assertCosts("write", 540, () -> write(producer, topic));
        assertCosts("read", 580, () -> await(consumer.read(topic, Start.earliest())));
        assertCosts("read as a member", 610, new Runnable() {

            private int group;

            @Override
            public void run() {
                await(consumer.join(topic + group++, topic).invoke(Delivery::acknowledge));
            }
        });
    }

    private static void write(Producer<byte[], byte[]> producer, String topic) {
        byte[] value = new byte[100];
        CountDownLatch written = new CountDownLatch(RECORDS);
        for (int i = 0; i < RECORDS; i++) {
            producer.send(new ProducerRecord<>(topic, value))
                    .subscribe()
                    .with(there -> written.countDown(), Throwable::printStackTrace);
        }
        try {
            assertThat(written.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static void await(Multi<?> stream) {
        stream.select().first(RECORDS).onItem().ignoreAsUni().await().atMost(TIMEOUT);
    }

    /** The first rounds load and compile the code, so any round within the limit is enough. */
    private static void assertCosts(String what, long mostBytes, Runnable work) throws Exception {
        long least = Long.MAX_VALUE;
        for (int round = 0; round < ROUNDS && least > mostBytes; round++) {
            long before = allocated();
            work.run();
            least = Math.min(least, (allocated() - before) / RECORDS);
        }
        assertThat(least).as("bytes allocated to %s a record", what).isLessThanOrEqualTo(mostBytes);
    }

    /** By the client and by the test code that uses it. */
    private static long allocated() throws Exception {
        CompletableFuture<Long> loop = new CompletableFuture<>();
        fixture.vertx()
                .runOnContext(there -> loop.complete(Thread.currentThread().threadId()));
        return THREADS.getThreadAllocatedBytes(loop.get()) + THREADS.getCurrentThreadAllocatedBytes();
    }
}
