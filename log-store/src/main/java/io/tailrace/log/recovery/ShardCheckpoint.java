// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import io.tailrace.log.epoch.EpochStart;
import io.tailrace.log.producer.ProducerStates;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * A shard's periodic checkpoint of its partitions in one log directory. After a crash it gives the recovery points.
 * After a clean shutdown it lets the node start without opening any partition. Big-endian:
 *
 * <pre>
 *  at  size  field
 *   0     4  magic, "TRSC"
 *   4     2  version, 3
 *   6     8  sequence: grows with every checkpoint, by a leap with every start of the node
 *  14     4  number of entries
 *  18     -  each entry:
 *             2  length of the topic's name, then the name in UTF-8
 *             4  partition
 *            16  topic id
 *             8  log start offset
 *             8  recovery point: the end (exclusive) of what is synced
 *             8  end offset     } true only while the clean-stop marker (-1: not recovered since a crash)
 *             8  bytes in all   } of this very file is there
 *             8  journal floor: entries up to that sequence no longer concern the log
 *             8  cleaned end (exclusive): all below is compacted
 *             8  the greatest id of a producer that the log may have forgotten; not in version 2
 *             2  number of leader epochs that are not in the log's own file yet, and for each
 *                4  epoch, 8  start offset
 *   -     -  for each entry, 8: a high watermark. Earlier releases neither write nor read these
 *  last    4  CRC-32C of all before
 * </pre>
 *
 * The marker, {@code shard-N.clean}, holds the CRC of its checkpoint. It is removed, and the directory synced,
 * before anything is written after a start (KAFKA-10471).
 *
 * @param sequence greater than that of every checkpoint before it, of any shard of the node's earlier starts
 */
public record ShardCheckpoint(long sequence, List<Entry> entries) {

    public static final String SUFFIX = ".checkpoint";
    public static final String CLEAN_SUFFIX = ".clean";
    public static final String PREFIX = "shard-";

    private static final int MAGIC = 0x54525343;
    private static final short VERSION = 3;
    private static final short WITHOUT_PRODUCERS = 2;
    private static final int HEADER_BYTES = 18;
    private static final int ENTRY_FIXED_BYTES = 2 + 4 + 16 + 7 * 8 + 2;
    private static final int EPOCH_BYTES = 4 + 8;

    /** The identity and the checkpointed state of one log. */
    public record Entry(TopicPartition partition, Uuid topicId, LogCheckpoint log) {

        /** Returns a tombstone, which overrides the partition's entries in older checkpoints. */
        public static Entry gone(TopicPartition partition) {
            return new Entry(partition, Uuid.ZERO_UUID, LogCheckpoint.empty(0));
        }

        public boolean isGone() {
            return topicId.equals(Uuid.ZERO_UUID);
        }
    }

    public ShardCheckpoint {
        entries = List.copyOf(entries);
    }

    public static String file(int shard) {
        return PREFIX + shard + SUFFIX;
    }

    /**
     * Returns the file name of an incremental checkpoint. It is ignored if it is older than the shard's full
     * checkpoint.
     *
     * @param tier see {@link CheckpointTiers.Part#tier}
     */
    public static String file(int shard, int tier) {
        return PREFIX + shard + "." + tier + SUFFIX;
    }

    /** Returns the file name of the shard's full checkpoint, given the name of any of its checkpoints. */
    public static String wholeFile(String name) {
        return name.substring(0, name.indexOf('.')) + SUFFIX;
    }

    public static String cleanFile(int shard) {
        return PREFIX + shard + CLEAN_SUFFIX;
    }

    public byte[] encode() {
        List<byte[]> names = entries.stream()
                .map(entry -> entry.partition.topic().getBytes(StandardCharsets.UTF_8))
                .toList();
        int size = HEADER_BYTES + 4 + entries.size() * (ENTRY_FIXED_BYTES + Long.BYTES);
        for (int i = 0; i < names.size(); i++) {
            size += names.get(i).length + entries.get(i).log.epochs().size() * EPOCH_BYTES;
        }
        ByteBuffer bytes = ByteBuffer.allocate(size);
        bytes.putInt(MAGIC).putShort(VERSION).putLong(sequence).putInt(entries.size());
        for (int i = 0; i < names.size(); i++) {
            Entry entry = entries.get(i);
            bytes.putShort((short) names.get(i).length).put(names.get(i));
            bytes.putInt(entry.partition.partition());
            bytes.putLong(entry.topicId.getMostSignificantBits());
            bytes.putLong(entry.topicId.getLeastSignificantBits());
            bytes.putLong(entry.log.logStartOffset()).putLong(entry.log.recoveryPoint());
            bytes.putLong(entry.log.endOffset()).putLong(entry.log.sizeBytes()).putLong(entry.log.journalFloor());
            bytes.putLong(entry.log.cleanedEndOffset()).putLong(entry.log.forgottenUpTo());
            bytes.putShort((short) entry.log.epochs().size());
            entry.log.epochs().forEach(epoch -> bytes.putInt(epoch.epoch()).putLong(epoch.startOffset()));
        }
        entries.forEach(entry -> bytes.putLong(entry.log.committedOffset()));
        bytes.putInt((int) crc(bytes.array(), bytes.position()));
        return bytes.array();
    }

    /** Returns the checkpoint, or empty if the content is torn or has an unknown version. */
    public static Optional<ShardCheckpoint> decode(byte[] content) {
        if (content.length < HEADER_BYTES + 4) {
            return Optional.empty();
        }
        ByteBuffer bytes = ByteBuffer.wrap(content);
        if (bytes.getInt(content.length - 4) != (int) crc(content, content.length - 4) || bytes.getInt() != MAGIC) {
            return Optional.empty();
        }
        short version = bytes.getShort();
        if (version != VERSION && version != WITHOUT_PRODUCERS) {
            return Optional.empty();
        }
        long sequence = bytes.getLong();
        int count = bytes.getInt();
        List<Entry> entries = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                byte[] name = new byte[bytes.getShort()];
                bytes.get(name);
                entries.add(new Entry(
                        new TopicPartition(new String(name, StandardCharsets.UTF_8), bytes.getInt()),
                        new Uuid(bytes.getLong(), bytes.getLong()),
                        new LogCheckpoint(
                                bytes.getLong(),
                                bytes.getLong(),
                                bytes.getLong(),
                                bytes.getLong(),
                                bytes.getLong(),
                                bytes.getLong(),
                                version == WITHOUT_PRODUCERS ? ProducerStates.ANY_FORGOTTEN : bytes.getLong(),
                                epochs(bytes),
                                0)));
            }
            if (bytes.remaining() - 4L >= (long) count * Long.BYTES) {
                entries.replaceAll(
                        it -> new Entry(it.partition, it.topicId, it.log.withCommittedOffset(bytes.getLong())));
            }
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            return Optional.empty();
        }
        return Optional.of(new ShardCheckpoint(sequence, entries));
    }

    private static List<EpochStart> epochs(ByteBuffer bytes) {
        int count = bytes.getShort();
        List<EpochStart> epochs = new ArrayList<>(0);
        for (int i = 0; i < count; i++) {
            epochs.add(new EpochStart(bytes.getInt(), bytes.getLong()));
        }
        return epochs;
    }

    /** Returns the content of the clean-shutdown marker for this encoded checkpoint. */
    public static byte[] marker(byte[] content) {
        return Long.toHexString(crc(content, content.length)).getBytes(StandardCharsets.US_ASCII);
    }

    private static long crc(byte[] content, int length) {
        CRC32C crc = new CRC32C();
        crc.update(content, 0, length);
        return crc.getValue();
    }
}
