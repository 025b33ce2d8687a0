// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.gateway.wire.HashedKeys;
import io.tailrace.gateway.wire.Interests;
import io.tailrace.gateway.wire.KeyIndex;
import io.tailrace.gateway.wire.View;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArraySet;

/**
 * What the live subscribers of a node want from one topic. A view is registered once, for all partitions.
 *
 * <p>Views are added while reads are running, here and on other nodes. So each addition gets a {@link Version}, and
 * each read names the version that it has covered. Thread-safe.
 */
final class FollowedTopic implements WantedKeys {

    /** With more keys the node reads whole partitions, so that no message has more than 2 MiB of hashes. */
    private static final int MAX_KEYS = 1 << 19;

    /** How long other nodes may go on sending a key that nobody follows. */
    private static final long STALE_MS = 30_000;

    /**
     * @param views counts the added views, which the decoder on this node must know
     * @param keys counts those that have brought new keys, which the node with the log must know too
     */
    record Version(long views, long keys) {

        boolean covers(Version other) {
            return views >= other.views && keys >= other.keys;
        }
    }

    /** The followed keys at one time. Within a generation, hashes are only appended. */
    record Keys(long version, boolean wantsAll, long generation, ByteBuffer hashes, long prefixLengths) {}

    private final Interests interests = new Interests();
    private final ConcurrentMap<PartitionKey, TailReader> readers = new ConcurrentHashMap<>();
    private final Set<Runnable> listeners = new CopyOnWriteArraySet<>();
    private volatile Version version = new Version(0, 0);
    private ByteBuffer hashes = ByteBuffer.allocate(0);
    private long prefixLengths;
    private long generation;

    /** The number of hashes whose keys were removed, and when a snapshot last had none. */
    private int stale;

    private long exactAtMs;

    /** The number of event loops that use this object. {@link TailReaders} guards it. */
    int loops;

    /** Returns no entries. The followed keys are sent as hashes, and only with reads that wait for new records. */
    @Override
    public List<KeyIndex.Entry> entries() {
        return List.of();
    }

    Interests interests() {
        return interests;
    }

    ConcurrentMap<PartitionKey, TailReader> readers() {
        return readers;
    }

    /** Returns the tasks that run after each new key, on the thread that has added it. They must not block. */
    Set<Runnable> listeners() {
        return listeners;
    }

    /** Returns the version that a decoding covers if it begins now. */
    Version versionOf(KeyedResult read) {
        return new Version(version.views, read.keysVersion());
    }

    /** Adds a view, and returns the version that a read must cover to have all its records. */
    synchronized Version add(View view, int loop) {
        List<KeyIndex.Entry> entries = KeyIndex.entries(view.filter());
        boolean widens = entries.isEmpty() && !interests.wantAllKeys();
        for (KeyIndex.Entry entry : entries) {
            if (!interests.has(entry)) {
                append(entry);
                widens = true;
            }
        }
        interests.add(view, loop);
        version = new Version(version.views + 1, version.keys + (widens ? 1 : 0));
        if (widens) {
            listeners.forEach(Runnable::run);
        }
        return version;
    }

    synchronized void remove(View view) {
        interests.remove(view);
        for (KeyIndex.Entry entry : KeyIndex.entries(view.filter())) {
            stale += interests.has(entry) ? 0 : 1;
        }
        if (stale > count() / 4) {
            rebuild();
        }
    }

    synchronized Keys keys(long nowMs) {
        if (stale > 0 && nowMs - exactAtMs > STALE_MS) {
            rebuild();
        }
        if (stale == 0) {
            exactAtMs = nowMs;
        }
        ByteBuffer sent = hashes.slice(0, Math.min(count(), MAX_KEYS) * Integer.BYTES);
        return new Keys(version.keys, interests.wantAllKeys() || count() > MAX_KEYS, generation, sent, prefixLengths);
    }

    private int count() {
        return hashes.position() / Integer.BYTES;
    }

    private void append(KeyIndex.Entry entry) {
        if (!hashes.hasRemaining()) {
            hashes = ByteBuffer.allocate(2 * hashes.capacity() + Integer.BYTES).put(hashes.flip());
        }
        hashes.putInt(HashedKeys.hash(entry));
        prefixLengths |= HashedKeys.lengthBit(entry);
    }

    private void rebuild() {
        hashes = ByteBuffer.allocate(0);
        prefixLengths = 0;
        stale = 0;
        generation++;
        interests.forEachKey(this::append);
    }
}
