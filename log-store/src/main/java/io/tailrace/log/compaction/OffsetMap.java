// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * Maps each key in the dirty part of a log to its last offset, in a fixed amount of off-heap memory.
 *
 * <p>A slot has 24 bytes: the first 16 of the key's SHA-256, and the offset. Keys are not stored, because their size is
 * unbounded. A hash collision would lose the older record. That takes about 2^64 keys by chance and, unlike with MD5,
 * cannot be forced.
 *
 * <p>It uses linear probing with a load factor of at most 0.9, where a miss scans about fifty adjacent slots. Not
 * thread-safe; one worker owns a map and clears it between passes.
 */
public final class OffsetMap implements KeyNotes, NewestRecords {

    public static final int SLOT_BYTES = 24;

    private static final double LOAD_FACTOR = 0.9;
    private static final int LONGS = 3;
    private static final int DIGEST_BYTES = 32;

    /**
     * The hash table, with three longs per slot: two for the key's hash, and one for the offset plus 1. A 0 in the
     * third marks a free slot.
     */
    private final LongBuffer slots;

    private final int slotCount;
    private final int capacity;
    private final MessageDigest digest;
    private final byte[] hash = new byte[DIGEST_BYTES];
    private final ByteBuffer hashView = ByteBuffer.wrap(hash);
    private int size;
    private long endOffset;

    /** Returns the memory that a map needs for this many keys, capped at {@code maxBytes}. */
    public static int memoryFor(long keys, int maxBytes) {
        double wanted = (keys / LOAD_FACTOR + 2) * SLOT_BYTES;
        return (int) Math.min(maxBytes, Math.ceil(wanted));
    }

    /** @param memoryBytes the off-heap size of the map; at least two slots */
    public OffsetMap(int memoryBytes) {
        slotCount = memoryBytes / SLOT_BYTES;
        capacity = (int) (slotCount * LOAD_FACTOR);
        if (capacity < 1) {
            throw new IllegalArgumentException("no key fits into " + memoryBytes + " bytes");
        }
        slots = ByteBuffer.allocateDirect(slotCount * SLOT_BYTES).asLongBuffer();
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    /** Removes all keys, to begin indexing at {@code startOffset}. */
    public void clear(long startOffset) {
        for (int at = 2; at < slots.capacity(); at += LONGS) {
            slots.put(at, 0);
        }
        size = 0;
        endOffset = startOffset;
    }

    /**
     * Maps {@code key} to {@code offset}, which must be above all earlier offsets.
     *
     * @return false if the key is new and the map is full
     */
    public boolean put(ByteBuffer key, long offset) {
        hash(key);
        return put(firstHash(), secondHash(), offset);
    }

    /** Like {@link #put(ByteBuffer, long)}, but takes the key's hash. */
    boolean put(long first, long second, long offset) {
        int at = find(first, second);
        if (slots.get(at + 2) == 0) {
            if (size == capacity) {
                return false;
            }
            slots.put(at, first).put(at + 1, second);
            size++;
        }
        slots.put(at + 2, offset + 1);
        return true;
    }

    /** Returns the last offset of {@code key}, or -1. */
    public long get(ByteBuffer key) {
        hash(key);
        return get(firstHash(), secondHash());
    }

    long get(long first, long second) {
        return slots.get(find(first, second) + 2) - 1;
    }

    @Override
    public boolean note(ByteBuffer key, long offset, long number) {
        return put(key, offset);
    }

    @Override
    public boolean isNewest(ByteBuffer key, long offset, long number) {
        return offset >= get(key);
    }

    /** Hashes the key. {@link #firstHash} and {@link #secondHash} then return the two halves of the result. */
    void hash(ByteBuffer key) {
        int savedPosition = key.position();
        digest.update(key);
        key.position(savedPosition);
        try {
            digest.digest(hash, 0, DIGEST_BYTES);
        } catch (DigestException e) {
            throw new IllegalStateException("SHA-256 has " + DIGEST_BYTES + " bytes", e);
        }
    }

    /** Returns the first 8 bytes of the hash that {@link #hash} computed last. */
    long firstHash() {
        return hashView.getLong(0);
    }

    long secondHash() {
        return hashView.getLong(8);
    }

    /** Returns the index of the key's slot, or of the free slot that it would take. */
    private int find(long first, long second) {
        int slot = (int) Math.floorMod(first ^ second, (long) slotCount);
        while (true) {
            int at = slot * LONGS;
            if (slots.get(at + 2) == 0 || (slots.get(at) == first && slots.get(at + 1) == second)) {
                return at;
            }
            slot = slot + 1 == slotCount ? 0 : slot + 1;
        }
    }

    @Override
    public long endOffset() {
        return endOffset;
    }

    @Override
    public void coverTo(long offset) {
        endOffset = Math.max(endOffset, offset);
    }

    public int size() {
        return size;
    }

    public int memoryBytes() {
        return slotCount * SLOT_BYTES;
    }

    /** Returns the maximum number of keys. */
    public int capacity() {
        return capacity;
    }
}
