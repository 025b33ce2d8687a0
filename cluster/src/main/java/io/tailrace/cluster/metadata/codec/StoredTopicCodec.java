// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata.codec;

import io.tailrace.cluster.metadata.MetadataFormatException;
import io.tailrace.cluster.metadata.StoredTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Encodes the description of a tiered topic, with the rules of {@link MetadataRecordCodec}.
 *
 * <pre>
 * description := format u8 (2), name text, id uuid, replication factor varint, configs, inherited configs,
 *                last producer id varint, count, { leader epoch varint, remote log with origins }*, CRC-32C as i64
 * </pre>
 */
public final class StoredTopicCodec {
    private static final int FORMAT = 2;

    private StoredTopicCodec() {}

    public static byte[] encode(StoredTopic topic) {
        ByteWriter out = new ByteWriter(1_024);
        out.u8(FORMAT);
        out.text(topic.name());
        out.uuid(topic.id());
        out.varint(topic.replicationFactor());
        out.texts(topic.configs());
        out.texts(topic.inherited());
        out.varint(topic.lastProducerId());
        out.uvarint(topic.partitions().size());
        for (StoredTopic.Partition partition : topic.partitions()) {
            out.varint(partition.leaderEpoch());
            RemoteLogCodec.writeWithOrigins(partition.log(), out);
        }
        out.i64(checksum(out.toBytes(), out.length()));
        return out.toBytes();
    }

    /** @throws MetadataFormatException if the bytes are damaged, or were written by a newer release */
    public static StoredTopic decode(byte[] bytes) {
        int end = bytes.length - Long.BYTES;
        if (end <= 0 || checksum(bytes, end) != new ByteReader(bytes, end, bytes.length).i64()) {
            throw new MetadataFormatException("it fails its checksum");
        }
        ByteReader in = new ByteReader(bytes, 0, end);
        if (in.u8() != FORMAT) {
            throw new MetadataFormatException("it has format " + bytes[0] + ", which needs a newer release");
        }
        return new StoredTopic(
                in.text(), in.uuid(), in.varint32(), in.texts(), in.texts(), in.varint(), partitions(in));
    }

    private static List<StoredTopic.Partition> partitions(ByteReader in) {
        List<StoredTopic.Partition> partitions = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            partitions.add(new StoredTopic.Partition(in.varint32(), RemoteLogCodec.readWithOrigins(in)));
        }
        if (partitions.isEmpty() || in.remaining() > 0) {
            throw new MetadataFormatException("it has a wrong number of partitions");
        }
        return partitions;
    }

    private static long checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return crc.getValue();
    }
}
