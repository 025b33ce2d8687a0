// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A client on a thread of its own, which lives through as many client objects as it takes: one that has fallen out, or is "killed" now and
 * then, is replaced by a new one with a new number.
 */
abstract class ClientLoop implements AutoCloseable {

    final History history;
    final Random random;
    private final Map<String, Object> settings = new HashMap<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final Thread thread;
    private volatile boolean wanted = true;
    private boolean hasDefaultTimeouts;

    /** Mean time between two deaths of a client object. */
    private int meanLifeMs = 30_000;

    ClientLoop(String name, History history, long seed) {
        this.history = history;
        this.random = new Random(seed);
        this.thread = new Thread(this::run, "chaos-" + name);
    }

    /** Adds settings for the loop's clients, such as a login. Call it before {@link #start}. */
    final ClientLoop with(Map<String, Object> more) {
        settings.putAll(more);
        return this;
    }

    /** Leaves the timeouts and backoffs of the loop's clients at Kafka's defaults. Call it before {@link #start}. */
    final ClientLoop withDefaultTimeouts() {
        hasDefaultTimeouts = true;
        return this;
    }

    /** Returns a client's configuration, in which the settings of {@link #with} override the defaults. */
    final Map<String, Object> configured(Map<String, Object> defaults) {
        Map<String, Object> config = new HashMap<>(defaults);
        if (hasDefaultTimeouts) {
            config.keySet().removeIf(key -> key.endsWith(".ms"));
        }
        config.putAll(settings);
        return config;
    }

    void start(int meanLifeMs) {
        this.meanLifeMs = meanLifeMs;
        start();
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    /** One client object's life; returns when {@link #lives} is false or it can do nothing more. */
    abstract void live(long untilMs) throws Exception;

    final boolean lives(long untilMs) {
        return wanted && history.nowMs() < untilMs;
    }

    private void run() {
        while (wanted) {
            long lifeMs = (long) (-Math.log(1 - random.nextDouble()) * meanLifeMs) + 1_000;
            try {
                live(history.nowMs() + lifeMs);
            } catch (Exception e) {
                history.note(thread.getName() + ": " + e);
                rest(200);
            }
        }
        ended.countDown();
    }

    /** A load has a pace. */
    final void rest(long ms) {
        try {
            TimeUnit.MILLISECONDS.sleep(ms);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            wanted = false;
        }
    }

    /** Asks it to end, and waits for that. */
    @Override
    public void close() {
        wanted = false;
        try {
            if (!ended.await(120, TimeUnit.SECONDS)) {
                throw new IllegalStateException(thread.getName() + " does not end");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The next request to end is heeded at once. */
    final void askToEnd() {
        wanted = false;
    }
}
