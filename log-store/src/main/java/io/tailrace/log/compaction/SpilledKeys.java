// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.PiecewiseDeletion;
import io.tailrace.log.disk.SteadyFile;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A key index for compaction that can hold more keys than an {@link OffsetMap}. The key hashes are written to a file,
 * in {@link #PARTS} hash partitions. Each part is then deduplicated in the map, and only one bit per record stays in
 * memory.
 *
 * <p>So a pass reads a log of any size twice. With the map alone, it would read the whole log each time that the map
 * fills.
 *
 * <p>A part that still overflows the map is read several times, for a share of its keys each time.
 */
final class SpilledKeys implements KeyNotes, NewestRecords, AutoCloseable {

    private static final String NAME = "compaction-keys.tmp"; // after a crash, recovery deletes all *.tmp files

    /**
     * The number of hash partitions in the spill file, a power of two. The highest bits of a key's hash select its
     * partition.
     */
    private static final int PARTS = 64;

    private static final int PART_SHIFT = Long.SIZE - Integer.numberOfTrailingZeros(PARTS);

    /** The size of an entry: two longs of the key's hash, and the record's ordinal. */
    private static final int NOTE_BYTES = 3 * Long.BYTES;

    /** The number of bytes in each read and write of the spill file. */
    private static final int CHUNK_BYTES = 2048 * NOTE_BYTES;

    /** A byte range of the spill file, whose entries all belong to one hash partition. */
    private record Chunk(long position, int bytes) {}

    private static final class Part {
        final List<Chunk> chunks = new ArrayList<>();
        final ByteBuffer notes = ByteBuffer.allocate(CHUNK_BYTES);
    }

    private final Disk disk;
    private final Path path;
    private final SteadyFile file;
    private final OffsetMap map;
    private final long maxRecords;
    private final Part[] parts = new Part[PARTS];
    private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    private long fileBytes;
    private long numbers;
    private long endOffset;

    /** One bit per record ordinal, set if the record is superseded. Null while keys are still being added. */
    private @Nullable LongBuffer outdated;

    private int part;
    private int nextChunk;
    private boolean isMarking;

    /**
     * The number of shares into which the current hash partition is split, because its keys do not fit into the map at
     * once. It is a power of two, and the shares are processed one by one.
     */
    private int shares = 1;

    private int share;

    /**
     * @param map used exclusively until this object is closed; the bit set of superseded records may take as much
     *     memory as this map
     */
    SpilledKeys(Disk disk, Path directory, OffsetMap map) {
        this.disk = disk;
        this.map = map;
        this.path = directory.resolve(NAME);
        this.file = new SteadyFile(disk.open(path, Disk.OpenMode.TRUNCATE));
        this.maxRecords = (long) map.memoryBytes() * Byte.SIZE;
        for (int i = 0; i < PARTS; i++) {
            parts[i] = new Part();
        }
    }

    @Override
    public boolean note(ByteBuffer key, long offset, long number) {
        if (number >= maxRecords) {
            return false;
        }
        map.hash(key);
        Part noted = parts[(int) (map.firstHash() >>> PART_SHIFT)];
        if (!noted.notes.hasRemaining()) {
            write(noted);
        }
        noted.notes.putLong(map.firstHash()).putLong(map.secondHash()).putLong(number);
        numbers = number + 1;
        return true;
    }

    @Override
    public void coverTo(long offset) {
        endOffset = Math.max(endOffset, offset);
    }

    private void write(Part noted) {
        int bytes = noted.notes.flip().limit();
        if (bytes > 0) {
            file.write(noted.notes, fileBytes);
            noted.chunks.add(new Chunk(fileBytes, bytes));
            fileBytes += bytes;
        }
        noted.notes.clear();
    }

    /** Marks superseded records after all keys were added. Reads about {@code maxBytes}, and returns true when done. */
    boolean step(int maxBytes) {
        LongBuffer bits = outdated;
        if (bits == null) {
            for (Part noted : parts) {
                write(noted);
            }
            bits = ByteBuffer.allocateDirect(Math.toIntExact((numbers + Long.SIZE - 1) / Long.SIZE) * Long.BYTES)
                    .asLongBuffer();
            outdated = bits;
            map.clear(0);
        }
        int bytes = 0;
        while (bytes < maxBytes && part < PARTS) {
            List<Chunk> chunks = parts[part].chunks;
            if (nextChunk == chunks.size()) {
                nextScan();
            } else {
                Chunk next = chunks.get(nextChunk++);
                bytes += next.bytes();
                if (!scanChunk(next, bits)) {
                    shares *= 2;
                    beginShare(0);
                }
            }
        }
        return part == PARTS;
    }

    /**
     * Moves on to the next scan of the spill file. Each share of the keys is scanned twice: first to find the newest
     * record of each key, then to mark the other records as superseded.
     */
    private void nextScan() {
        nextChunk = 0;
        if (!isMarking) {
            isMarking = true;
        } else if (share + 1 < shares) {
            beginShare(share + 1);
        } else {
            part++;
            shares = 1;
            beginShare(0);
        }
    }

    private void beginShare(int begun) {
        share = begun;
        nextChunk = 0;
        isMarking = false;
        map.clear(0);
    }

    /**
     * Processes one chunk of the spill file. Returns false if the current share of the keys does not fit into the map.
     */
    private boolean scanChunk(Chunk next, LongBuffer bits) {
        file.read(chunk.clear().limit(next.bytes()), next.position());
        chunk.flip();
        while (chunk.hasRemaining()) {
            long first = chunk.getLong();
            long second = chunk.getLong();
            long number = chunk.getLong();
            if ((second & (shares - 1)) != share) {
                continue;
            }
            if (!isMarking) {
                if (!map.put(first, second, number)) {
                    return false;
                }
            } else if (map.get(first, second) != number) {
                int at = (int) (number / Long.SIZE);
                bits.put(at, bits.get(at) | (1L << number));
            }
        }
        return true;
    }

    @Override
    public long endOffset() {
        return endOffset;
    }

    @Override
    public boolean isNewest(ByteBuffer key, long offset, long number) {
        LongBuffer bits = outdated;
        if (bits == null) {
            throw new IllegalStateException("the spilled keys have not been processed yet");
        }
        return number >= numbers || (bits.get((int) (number / Long.SIZE)) & (1L << number)) == 0;
    }

    /** Removes the file. {@link #isNewest} still works afterwards. */
    @Override
    public void close() {
        file.close();
        new PiecewiseDeletion(disk).delete(List.of(path), () -> true);
    }
}
