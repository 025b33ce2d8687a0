// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import io.tailrace.broker.store.ObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** An object store in memory, for all nodes. It can be slow or away, lose, delay, repeat and damage requests, and lose or damage objects. */
public final class SimStore implements ObjectStore {
    private static final long TIMEOUT_MS = 2_000;
    private static final int MAX_LATENCY_MS = 50;
    private static final int MAX_DELAY_MS = 20_000;

    /** How the store treats all requests. */
    public enum State {
        UP,
        SLOW,
        HANGING,
        REFUSING
    }

    private enum Fault {
        NONE,
        LOST_REQUEST,
        LOST_RESPONSE,
        DELAYED,
        REPEATED,
        DAMAGED
    }

    private final Scheduler scheduler;
    private final String title;
    private final NavigableMap<String, byte[]> objects = new TreeMap<>();
    private final Map<String, byte[]> written = new HashMap<>();
    private int faultPercent;
    private State state = State.UP;

    public SimStore(Scheduler scheduler, String title) {
        this.title = title;
        this.scheduler = scheduler;
    }

    public void setFaultPercent(int percent) {
        faultPercent = percent;
    }

    public void setState(State newState) {
        state = newState;
    }

    public void flipBit(String name, SplittableRandom random) {
        byte[] bytes = objects.get(name).clone();
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        objects.put(name, bytes);
    }

    public void remove(String name) {
        objects.remove(name);
    }

    /** Returns true if the object exists with the bytes that a node has sent. */
    public boolean isIntact(String name) {
        return Arrays.equals(objects.get(name), written.get(name));
    }

    /** Brings an object back, as an operator does from the bucket's versions. */
    public void restore(String name) {
        objects.put(name, written.get(name));
    }

    /** Removes all objects. Returns the action that brings them back. */
    public Runnable empty() {
        Map<String, byte[]> versions = new TreeMap<>(objects);
        objects.clear();
        return () -> versions.forEach(objects::putIfAbsent);
    }

    /** Returns the names of all objects. */
    public Set<String> names() {
        return objects.keySet();
    }

    @Override
    public Upload create(String name) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        return new Upload() {
            @Override
            public void write(byte[] bytes, int length) {
                content.write(bytes, 0, length);
            }

            @Override
            public void finish() throws IOException {
                byte[] earlier = written.putIfAbsent(name, content.toByteArray());
                if (earlier != null && !Arrays.equals(earlier, content.toByteArray())) {
                    scheduler.violation("the object " + name + " is written again with other bytes");
                }
                Fault fault = nextFault();
                byte[] bytes = damage(content.toByteArray(), fault);
                request(fault, () -> objects.put(name, bytes));
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public byte[] read(String name, long position, int length) throws IOException {
        Fault fault = nextFault();
        request(fault, () -> {});
        byte[] object = objects.get(name);
        if (object == null) {
            throw new NoSuchFileException(name);
        }
        int from = (int) Math.min(position, object.length);
        return damage(Arrays.copyOfRange(object, from, from + Math.min(length, object.length - from)), fault);
    }

    @Override
    public void list(String folder, Consumer<String> leaves) throws IOException {
        request(nextFault(), () -> {});
        String prefix = folder.isEmpty() ? "" : folder + "/";
        objects.subMap(prefix, prefix + Character.MAX_VALUE).keySet().stream()
                .map(name -> name.substring(prefix.length()).replaceFirst("/.*", ""))
                .distinct()
                .forEach(leaves);
    }

    @Override
    public void delete(String name) throws IOException {
        request(nextFault(), () -> objects.remove(name));
    }

    @Override
    public void close() {}

    @Override
    public String toString() {
        return title;
    }

    private Fault nextFault() {
        if (state == State.HANGING) {
            return Fault.LOST_REQUEST;
        }
        SplittableRandom noise = scheduler.noise();
        return noise.nextInt(100) < faultPercent ? Fault.values()[noise.nextInt(1, Fault.values().length)] : Fault.NONE;
    }

    private void request(Fault fault, Runnable effect) throws IOException {
        if (scheduler.current() == null) {
            effect.run(); // the checker's request
            return;
        }
        if (scheduler.current().isHung()) {
            throw new IOException("the thread never gets here");
        }
        if (state == State.REFUSING) {
            scheduler.spend(TimeUnit.MILLISECONDS.toNanos(MAX_LATENCY_MS));
            throw new IOException("the store refuses connections");
        }
        if (fault != Fault.LOST_REQUEST && fault != Fault.DELAYED) {
            effect.run();
        }
        if (fault == Fault.DELAYED || fault == Fault.REPEATED) {
            scheduler.afterMs(scheduler.noise().nextInt(MAX_DELAY_MS), effect);
        }
        boolean timesOut = fault == Fault.LOST_REQUEST || fault == Fault.LOST_RESPONSE || fault == Fault.DELAYED;
        scheduler.spend(TimeUnit.MILLISECONDS.toNanos(
                timesOut ? TIMEOUT_MS : scheduler.noise().nextLong(state == State.SLOW ? TIMEOUT_MS : MAX_LATENCY_MS)));
        if (timesOut) {
            throw new IOException("the store did not respond: " + fault);
        }
    }

    private byte[] damage(byte[] bytes, Fault fault) {
        if (fault != Fault.DAMAGED || bytes.length < 2) {
            return bytes;
        }
        int position = scheduler.noise().nextInt(bytes.length - 1);
        bytes[position] ^= 1;
        return scheduler.noise().nextBoolean() ? bytes : Arrays.copyOf(bytes, position);
    }
}
