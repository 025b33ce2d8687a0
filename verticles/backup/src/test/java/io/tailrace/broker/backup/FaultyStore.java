// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.store.ObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A store in memory that loses requests and responses, and applies some requests late or twice. */
final class FaultyStore implements ObjectStore {

    final NavigableMap<String, byte[]> objects = new TreeMap<>();

    /** The objects that were read since this was last cleared. */
    final Map<String, byte[]> read = new HashMap<>();

    /** Every object as it was uploaded, also after its deletion. */
    final Map<String, byte[]> uploaded = new HashMap<>();

    boolean rejectsDeletions;

    /** The objects whose next read returns a changed bit. */
    final Set<String> damagedInTransit = new HashSet<>();

    private final Random random;
    private final Consumer<String> onCreate;
    private final Set<String> everCreated = new HashSet<>();
    private final List<Runnable> late = new ArrayList<>();
    private double faultRate;

    FaultyStore(Random random, Consumer<String> onCreate) {
        this.random = random;
        this.onCreate = onCreate;
    }

    /** Returns the rate before. */
    double failAt(double rate) {
        double before = faultRate;
        faultRate = rate;
        return before;
    }

    /** Applies the requests that are still on their way, in any order. */
    void deliver() {
        Collections.shuffle(late, random);
        late.forEach(Runnable::run);
        late.clear();
    }

    private void change(Runnable request) throws IOException {
        if (random.nextDouble() >= faultRate) {
            request.run();
            return;
        }
        switch (random.nextInt(4)) {
            case 0 -> throw new IOException("the request is lost");
            case 1 -> request.run();
            case 2 -> late.add(request);
            default -> {
                request.run();
                late.add(request);
                return;
            }
        }
        throw new IOException("there is no response");
    }

    /** Returns true if these objects still exist unchanged. */
    boolean has(Map<String, byte[]> some) {
        return some.entrySet().stream().allMatch(it -> Arrays.equals(objects.get(it.getKey()), it.getValue()));
    }

    private void mayFail() throws IOException {
        if (random.nextDouble() < faultRate / 4) {
            throw new IOException("there is no response");
        }
    }

    @Override
    public Upload create(String name) {
        assertThat(everCreated.add(name)).as("%s is written once", name).isTrue();
        onCreate.accept(name);
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        return new Upload() {
            @Override
            public void write(byte[] bytes, int length) {
                content.write(bytes, 0, length);
            }

            @Override
            public void finish() throws IOException {
                uploaded.put(name, content.toByteArray());
                change(() -> objects.put(name, content.toByteArray()));
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public byte[] read(String name, long position, int length) throws IOException {
        mayFail();
        byte[] all = objects.get(name);
        if (all == null) {
            throw new NoSuchFileException(name);
        }
        read.put(name, all);
        if (damagedInTransit.remove(name)) {
            all = all.clone();
            all[(int) position] ^= 1;
        }
        return Arrays.copyOfRange(
                all, (int) Math.min(position, all.length), (int) Math.min(position + length, all.length));
    }

    @Override
    public void list(String folder, Consumer<String> leaves) throws IOException {
        mayFail();
        objects.subMap(folder + "/", folder + "0")
                .keySet()
                .forEach(name -> leaves.accept(name.substring(folder.length() + 1)));
    }

    @Override
    public void delete(String name) throws IOException {
        if (rejectsDeletions) {
            throw new IOException("the permission to delete is lost");
        }
        change(() -> objects.remove(name));
    }

    @Override
    public void close() {}
}
