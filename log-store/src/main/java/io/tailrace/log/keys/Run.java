// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * An immutable index file for one range of offsets. It refers to no other file and to no position in a segment, so it stays valid when
 * segments are compacted or stored elsewhere.
 *
 * <pre>
 * file := leaf+, inner node* (the root is last), version i32, leaves i32, last epoch i32, log bytes i64, crc i32
 * </pre>
 *
 * @param until the offset after the last one
 * @param lastEpoch the leader epoch of the record before {@code until}
 * @param logBytes the size of the batches that were indexed
 */
record Run(int version, long from, long until, int lastEpoch, long logBytes, int leaves, int blocks) {

    static final int VERSION = 2;

    private static final int VERSION_WITHOUT_RESTARTS = 1;
    private static final int TRAILER_BYTES = 24;
    private static final Pattern NAME = Pattern.compile("(\\d{1,18})-(\\d{1,18})\\.keys");

    static String name(long from, long until) {
        return from + "-" + until + ".keys";
    }

    String name() {
        return name(from, until);
    }

    boolean hasRestarts() {
        return version != VERSION_WITHOUT_RESTARTS;
    }

    long sizeBytes() {
        return (long) blocks * Block.BYTES;
    }

    /** Returns the share of this run's offsets that are below an offset, from 0 to 1. */
    double shareBelow(long offset) {
        return (double) (Math.clamp(offset, from, until) - from) / (until - from);
    }

    /** Reads a file's trailer. Returns empty if the file is incomplete, or not a run of a known version. */
    static Optional<Run> load(Disk disk, Path directory, String name) {
        Matcher range = NAME.matcher(name);
        if (!range.matches()) {
            return Optional.empty();
        }
        try (DiskFile file = disk.open(directory.resolve(name), Disk.OpenMode.READ)) {
            long blocks = file.size() / Block.BYTES;
            ByteBuffer trailer = ByteBuffer.allocate(TRAILER_BYTES);
            file.read(trailer, blocks * Block.BYTES);
            Run run = new Run(
                    trailer.getInt(0) == VERSION_WITHOUT_RESTARTS ? VERSION_WITHOUT_RESTARTS : VERSION,
                    Long.parseLong(range.group(1)),
                    Long.parseLong(range.group(2)),
                    trailer.getInt(8),
                    trailer.getLong(12),
                    trailer.getInt(4),
                    (int) blocks);
            return run.trailer().equals(trailer.flip()) ? Optional.of(run) : Optional.empty();
        }
    }

    ByteBuffer trailer() {
        CRC32C crc = new CRC32C();
        crc.update(toString().getBytes(US_ASCII));
        return ByteBuffer.allocate(TRAILER_BYTES)
                .putInt(version)
                .putInt(leaves)
                .putInt(lastEpoch)
                .putLong(logBytes)
                .putInt((int) crc.getValue())
                .flip();
    }

    /**
     * Returns the run's fields as text. The format must not change, because the trailer's checksum is computed from it.
     */
    @Override
    public String toString() {
        String text = from + " " + until + " " + lastEpoch + " " + logBytes + " " + leaves + " " + blocks;
        return hasRestarts() ? text + " " + version : text;
    }
}
