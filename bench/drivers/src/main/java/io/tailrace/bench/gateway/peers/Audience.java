// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.tailrace.bench.Cleanup;
import io.tailrace.bench.Measure;
import io.tailrace.bench.ProcessStats;
import io.tailrace.bench.servers.LocalServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** A running server with its subscribers. Each method returns when its work is done, and throws if a message is lost. */
final class Audience {

    private static final int CALM_HANDSHAKES = 200;
    private static final int CONNECTS_PER_POLL = 50;
    private static final int FILL_BATCH = 100;
    private static final long STALL_TIMEOUT_S = 60;
    private static final long QUIET_NS = 200_000_000;
    private static final double QUIET_CORES = 0.125;
    private static final int MAX_QUIET_CHECKS = 50;

    private final LocalServer process;
    private final PushServer server;
    private final Poller poller;
    private final Subscriber.Tally tally;
    private final List<Subscriber> subscribers = new ArrayList<>();
    /** The keys in the order of publishing, which is unrelated to the order of the connections. */
    private final List<Integer> keys;

    private long published;

    /** Starts the server, and signs the tokens. The subscribers do not connect yet. */
    Audience(Contender contender, PushServer.Use use, int clients, LocalServer process, Poller poller, Cleanup cleanup)
            throws Exception {
        this.poller = poller;
        tally = new Subscriber.Tally(contender.name());
        this.process = process;
        cleanup.add(process::close);
        server = contender.starter().start(process, use);
        cleanup.add(server::close);
        cleanup.add(this::disconnect);
        keys = new ArrayList<>(IntStream.range(0, use == PushServer.Use.BROADCAST ? 1 : clients)
                .boxed()
                .toList());
        Collections.shuffle(keys, new Random(1));
        for (int id = 0; id < clients; id++) {
            subscribers.add(new Subscriber(id, id % keys.size(), server, poller, tally));
        }
    }

    /** Connects the subscribers, a few at a time. */
    void connect() throws IOException {
        for (Subscriber subscriber : subscribers) {
            await(() -> subscriber.id() - tally.subscribed < CALM_HANDSHAKES);
            subscriber.connect();
        }
        awaitLive();
    }

    /** Connects these subscribers at once, and returns how long each took to be subscribed and have all its messages. */
    Histogram connectAtOnce(List<Subscriber> absent) throws IOException {
        long startNs = System.nanoTime();
        for (Subscriber subscriber : absent) {
            subscriber.connect();
            if (subscriber.id() % CONNECTS_PER_POLL == 0) {
                poller.pollNow();
            }
        }
        awaitLive();
        Histogram tookNs = new Histogram(3);
        absent.forEach(subscriber -> tookNs.recordValue(subscriber.progressNs() - startNs));
        return tookNs;
    }

    List<Subscriber> subscribers() {
        return subscribers;
    }

    /** Assigns these subscribers to the running nodes in turn, as a load balancer does. They keep their TLS sessions. */
    void spreadOverNodes(List<Subscriber> absent) {
        List<Integer> ports = process.httpPorts();
        for (int i = 0; i < absent.size(); i++) {
            absent.get(i).moveTo(ports.get(i % ports.size()));
        }
    }

    void killLastNode() throws InterruptedException {
        process.killLastNode();
    }

    long fullHandshakes() {
        ClientTls.Shared tls = server.endpoint().tls();
        return tls == null ? 0 : tls.fullHandshakes().get();
    }

    /** Opens a WebSocket that belongs to no subscriber, and resets it. */
    void openAndReset() throws IOException {
        CompletableFuture<Boolean> opened = new CompletableFuture<>();
        ClientSocket socket = new ClientSocket(poller, server.endpoint(), new ClientSocket.Listener() {
            @Override
            public void onOpen() {
                opened.complete(true);
            }

            @Override
            public void onMessage(String message) {}

            @Override
            public void onFailure(String reason) {
                opened.completeExceptionally(new IOException(reason));
            }
        });
        try {
            socket.connect();
            await(opened::isDone);
        } finally {
            socket.reset();
        }
        if (opened.isCompletedExceptionally()) {
            throw failure("a WebSocket did not open: " + opened.exceptionNow().getMessage());
        }
    }

    void refreshPositions() throws IOException {
        subscribers.forEach(Subscriber::refreshPosition);
        awaitQuiet();
    }

    void disconnect() throws IOException {
        subscribers.forEach(Subscriber::disconnect);
        poller.pollNow(); // A registered channel is closed only by the next poll.
    }

    /** Publishes one message for each key. */
    void publishToAll() throws Exception {
        publish(keys.size(), FILL_BATCH, 0);
    }

    /** Publishes messages for the next keys, one batch in each period. It does not wait for their delivery. */
    void publish(long count, int batchSize, long periodNs) throws Exception {
        long first = published;
        long startNs = System.nanoTime();
        published += count;
        FutureTask<Boolean> publisher = new FutureTask<>(() -> {
            for (long done = 0; done < count; done += batchSize) {
                long dueNs = startNs + done / batchSize * periodNs;
                while (System.nanoTime() < dueNs) {
                    LockSupport.parkNanos(dueNs - System.nanoTime());
                }
                server.publish(batch(first + done, Math.min(batchSize, count - done), dueNs));
            }
            return true;
        });
        Thread.ofPlatform().name("bench-publisher").daemon().start(publisher);
        while (!publisher.isDone()) {
            poller.poll();
        }
        if (publisher.state() == Future.State.FAILED) {
            throw failure("publishing failed: " + publisher.exceptionNow());
        }
    }

    private List<Message> batch(long first, long count, long dueNs) {
        List<Message> batch = new ArrayList<>();
        for (long n = first; n < first + count; n++) {
            batch.add(new Message(keys.get((int) (n % keys.size())), (int) (n / keys.size()), dueNs));
        }
        return batch;
    }

    /** Waits until all subscribers are subscribed, and have every message that was published. */
    void awaitLive() throws IOException {
        await(() -> tally.subscribed == subscribers.size() && tally.received == expected());
    }

    private long expected() {
        return published * subscribers.size() / keys.size();
    }

    private void await(BooleanSupplier isDone) throws IOException {
        long best = -1;
        long deadlineNs = 0;
        while (!isDone.getAsBoolean()) {
            if (tally.subscribed + tally.received > best) {
                best = tally.subscribed + tally.received;
                deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(STALL_TIMEOUT_S);
            } else if (System.nanoTime() > deadlineNs) {
                throw failure(
                        "%d of %d clients are subscribed, and %d of %d messages have arrived; last failure of a client: %s"
                                .formatted(
                                        tally.subscribed,
                                        subscribers.size(),
                                        tally.received,
                                        expected(),
                                        tally.lastFailure));
            }
            poller.poll();
        }
    }

    private IOException failure(String text) throws IOException {
        return new IOException(tally.server + ": " + text + "\nThe end of the server's log:\n" + process.log());
    }

    /** Waits until the server uses hardly any CPU, but at most ten seconds. */
    void awaitQuiet() throws IOException {
        double cpuS = stats().cpuS();
        for (int i = 0; i < MAX_QUIET_CHECKS; i++) {
            double beforeS = cpuS;
            pause(QUIET_NS);
            cpuS = stats().cpuS();
            if (cpuS - beforeS < QUIET_CORES * QUIET_NS / 1e9) {
                return;
            }
        }
    }

    void pause(long durationNs) throws IOException {
        poller.pollUntil(System.nanoTime() + durationNs);
    }

    Subscriber.Tally tally() {
        return tally;
    }

    ProcessStats stats() throws IOException {
        if (!process.isAlive()) {
            throw failure("the process has ended");
        }
        return process.stats();
    }

    Set<Integer> cores() throws IOException {
        return process.cores();
    }

    Measure memory(String name) throws IOException {
        return new Measure(name, stats().residentBytes() / (double) (1 << 20), "MiB");
    }
}
