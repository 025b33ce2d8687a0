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
 * The keys of a log that has more of them than an {@link OffsetMap} takes. Each record is noted in a file, in one of {@link #PARTS} parts by the hash of
 * its key. Then part after part goes through the map, which shows the records that have a newer one: a bit for each is all that stays in memory.
 *
 * <p>So a pass reads a log of any size twice. With the map alone, it would read the whole log once for each time that the map fills.
 *
 * <p>A part whose keys do not fit the map either is read several times, for a share of the keys each time.
 */
final class SpilledKeys implements KeyNotes, NewestRecords, AutoCloseable {

    private static final String NAME = "compaction-keys.tmp"; // the next start removes what ends so

    /** A power of two, taken from the highest bits of a hash. */
    private static final int PARTS = 64;

    private static final int PART_SHIFT = Long.SIZE - Integer.numberOfTrailingZeros(PARTS);

    /** Two longs of the key's hash, and the number of the record. */
    private static final int NOTE_BYTES = 3 * Long.BYTES;

    /** What is written and read at a time. */
    private static final int CHUNK_BYTES = 2048 * NOTE_BYTES;

    /** Notes of one part in the file. */
    private record Chunk(long position, int bytes) {}

    private static final class Part {
        final List<Chunk> chunks = new ArrayList<>();
        final ByteBuffer notes = ByteBuffer.allocate(CHUNK_BYTES);
    }

    private final Disk disk;
    private final Path path;
    private final SteadyFile file;
    private final OffsetMap map;
    private final long numbersMost;
    private final Part[] parts = new Part[PARTS];
    private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    private long fileBytes;
    private long numbers;
    private long endOffset;

    /** By number, whether a record has a newer one; null while records are noted. */
    private @Nullable LongBuffer outdated;

    private int part;
    private int nextChunk;
    private boolean isMarking;

    /** Into how many shares the keys of this part are divided, a power of two, and which one is being looked at. */
    private int shares = 1;

    private int share;

    /** @param map lent until this is closed; the bits take no more memory than it does */
    SpilledKeys(Disk disk, Path directory, OffsetMap map) {
        this.disk = disk;
        this.map = map;
        this.path = directory.resolve(NAME);
        this.file = new SteadyFile(disk.open(path, Disk.OpenMode.TRUNCATE));
        this.numbersMost = (long) map.memoryBytes() * Byte.SIZE;
        for (int i = 0; i < PARTS; i++) {
            parts[i] = new Part();
        }
    }

    @Override
    public boolean note(ByteBuffer key, long offset, long number) {
        if (number >= numbersMost) {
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

    /** All records are noted: finds those that have a newer one. Reads about {@code maxBytes} of notes; whether it is done. */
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
                if (!look(next, bits)) {
                    shares *= 2;
                    beginShare(0);
                }
            }
        }
        return part == PARTS;
    }

    /** A share is read twice: to learn the newest record of each key, and to mark all others. */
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

    /** False if the map has no room for the keys of this share. */
    private boolean look(Chunk next, LongBuffer bits) {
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
            throw new IllegalStateException("it is not known yet which records are the newest");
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
