// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.Disk;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * An empty file whose name has the checksum of a segment's transaction index. The index keeps Kafka's format, which has
 * none. A name cannot be torn, and it becomes durable with the directory, so it needs no sync of its own.
 */
public final class IndexChecksum {

    public static final String SUFFIX = ".txncrc";

    private IndexChecksum() {}

    /** Returns the file's name for an index with this content. It does not consume the buffer. */
    static String name(long baseOffset, ByteBuffer index) {
        CRC32C crc = new CRC32C();
        crc.update(index.duplicate());
        return SegmentFiles.name(baseOffset, "." + HexFormat.of().toHexDigits((int) crc.getValue()) + SUFFIX);
    }

    public static void create(Disk disk, Path file) {
        disk.open(file, Disk.OpenMode.CREATE).close();
    }
}
