// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata.codec;

import io.tailrace.cluster.access.Acl;
import io.tailrace.cluster.access.QuotaEntity;
import io.tailrace.cluster.metadata.BrokerImage.Endpoint;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.MetadataFormatException;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MetadataRecord.AclCreated;
import io.tailrace.cluster.metadata.MetadataRecord.AclDeleted;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerFencingChanged;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerLeaving;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerRegistered;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerUnregistered;
import io.tailrace.cluster.metadata.MetadataRecord.ClusterFormed;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import io.tailrace.cluster.metadata.MetadataRecord.CredentialChanged;
import io.tailrace.cluster.metadata.MetadataRecord.FeatureChanged;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionChanged;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionsAdded;
import io.tailrace.cluster.metadata.MetadataRecord.ProducerIdsAllocated;
import io.tailrace.cluster.metadata.MetadataRecord.QuotaChanged;
import io.tailrace.cluster.metadata.MetadataRecord.RemoteLogChanged;
import io.tailrace.cluster.metadata.MetadataRecord.RemoteStoreClaimed;
import io.tailrace.cluster.metadata.MetadataRecord.TopicCreated;
import io.tailrace.cluster.metadata.MetadataRecord.TopicDeleted;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Encodes and decodes metadata records, for the log and for snapshots.
 *
 * <p>A log entry is one batch of records that is applied whole or not at all:
 *
 * <pre>
 * entry     := 0x01 (format), record*                           to the end of the entry
 * record    := type uvarint, version uvarint, length uvarint, body of that length
 *
 * type  record                 body, version 0
 *    1  ClusterFormed          clusterId text
 *    2  BrokerRegistered       node varint, epoch uvarint, incarnation uuid, fenced u8, hasRack u8, rack text if so,
 *                              endpoints: count, { listener text, security text, host text, port uvarint }
 *    3  BrokerUnregistered     node varint, epoch uvarint
 *    4  BrokerFencingChanged   node varint, epoch uvarint, fenced u8
 *    5  BrokerLeaving          node varint, epoch uvarint
 *   10  TopicCreated           name text, id uuid, configs, partitions: count, partition*, numbered from 0
 *   11  TopicDeleted           id uuid
 *   12  PartitionsAdded        id uuid, first index uvarint, partitions: count, partition*
 *   13  PartitionChanged       id uuid, index uvarint, partition
 *   20  ConfigChanged          kind u8, name text, set: configs, removed: count, text*
 *   21  FeatureChanged         feature text, level varint
 *   22  ProducerIdsAllocated   node varint, epoch varint, next producer id uvarint
 *   30  AclCreated             acl
 *   31  AclDeleted             acl
 *   40  CredentialChanged      user text, mechanism text, is there u8, credential text if so
 *   50  QuotaChanged           user: is there u8, text if so, client id: the same, key text, value: is there u8, bits of a double if so
 *   60  RemoteStoreClaimed     store id uuid
 *   61  RemoteLogChanged       topic id uuid, index varint, remote log
 *   62  RemoteLogChanged       as 61, then count, { store id uuid, topic id uuid, generation uvarint, end offset uvarint }*    its origins
 *
 * configs   := count, { key text, value text }*                 sorted by key
 * acl       := resource type u8, pattern type u8, name text, principal text, host text, operation u8, permission u8    Kafka's codes
 * partition := flags u8, replicas, then what the flags say:
 *              0x01 isr, 0x02 elr, 0x04 last known elr, 0x08 adding, 0x10 removing    each a list; absent: isr is replicas, others empty
 *                   a -1 in the last known elr marks a handover
 *              0x20 leader varint                               absent: the first replica
 *              0x40 leader epoch uvarint, partition epoch uvarint      absent: both 0
 *              0x80 late replicas, a list                       absent: none
 * remote log := generation uvarint, start offset uvarint, end offset uvarint, last epoch varint, spans
 * spans     := count, { level u8, start offset uvarint, offsets uvarint, bytes uvarint, greatest timestamp varint,
 *              leader epoch varint, nonce i64, record bytes varint, index bytes varint }*
 * list      := count, varint*     text := bytes uvarint, UTF-8     uuid := 16 bytes, big-endian     count := uvarint
 * uvarint   := base 128, least significant group first     varint := zigzag, then uvarint
 * </pre>
 *
 * So a new partition on one node takes three bytes. Integrity (checksums, torn tails) is left to the log.
 *
 * <p><b>Evolution.</b> A type or version that this program does not know is refused: an image that skipped a record
 * would be wrong. A body is changed by raising its version. Types are never reused; 30 to 39 are set aside for access
 * control, 40 to 49 for credentials and delegation tokens, 50 to 59 for quotas, 60 to 69 for tiered storage.
 */
public final class MetadataRecordCodec {

    private static final int ENTRY_FORMAT = 1;
    private static final int NEWEST_VERSION = 0;

    private MetadataRecordCodec() {}

    /** Encodes one record, without the entry header. */
    public static byte[] encode(MetadataRecord record) {
        ByteWriter body = new ByteWriter(64);
        int type = writeBody(record, body);
        ByteWriter framed = new ByteWriter(body.length() + 8);
        framed.uvarint(type);
        framed.uvarint(NEWEST_VERSION);
        framed.uvarint(body.length());
        framed.raw(body);
        return framed.toBytes();
    }

    /** Combines encoded records into one log entry. */
    public static byte[] entry(List<byte[]> records) {
        int length = 1;
        for (byte[] record : records) {
            length += record.length;
        }
        ByteWriter entry = new ByteWriter(length);
        entry.u8(ENTRY_FORMAT);
        records.forEach(entry::raw);
        return entry.toBytes();
    }

    /**
     * Returns the records of one entry.
     *
     * @throws MetadataFormatException if damaged, or written by a newer program
     */
    public static List<MetadataRecord> decodeEntry(byte[] entry) {
        return decodeEntry(entry, 0, entry.length);
    }

    static List<MetadataRecord> decodeEntry(byte[] bytes, int from, int toExclusive) {
        ByteReader in = new ByteReader(bytes, from, toExclusive);
        int format = in.u8();
        if (format != ENTRY_FORMAT) {
            throw new MetadataFormatException("metadata entry of format " + format + "; this program knows format "
                    + ENTRY_FORMAT + " and may be older than the data");
        }
        List<MetadataRecord> records = new ArrayList<>();
        while (in.remaining() > 0) {
            records.add(read(in, bytes));
        }
        return records;
    }

    private static MetadataRecord read(ByteReader in, byte[] bytes) {
        long type = in.uvarint();
        long version = in.uvarint();
        int length = in.count();
        if (version > NEWEST_VERSION) {
            throw new MetadataFormatException("metadata record of type " + type + " has version " + version
                    + "; this program knows versions up to " + NEWEST_VERSION + " and is older than the data");
        }
        ByteReader body = new ByteReader(bytes, in.position(), in.position() + length);
        MetadataRecord record = readBody(type, body);
        if (body.remaining() != 0) {
            throw new MetadataFormatException(
                    body.remaining() + " bytes too many in a metadata record of type " + type);
        }
        in.skip(length);
        return record;
    }

    private static int writeBody(MetadataRecord record, ByteWriter out) {
        return switch (record) {
            case ClusterFormed it -> {
                out.text(it.clusterId());
                yield 1;
            }
            case BrokerRegistered it -> {
                writeRegistration(it, out);
                yield 2;
            }
            case BrokerUnregistered it -> {
                out.varint(it.nodeId());
                out.uvarint(it.brokerEpoch());
                yield 3;
            }
            case BrokerFencingChanged it -> {
                out.varint(it.nodeId());
                out.uvarint(it.brokerEpoch());
                out.u8(it.fenced() ? 1 : 0);
                yield 4;
            }
            case BrokerLeaving it -> {
                out.varint(it.nodeId());
                out.uvarint(it.brokerEpoch());
                yield 5;
            }
            case TopicCreated it -> {
                out.text(it.name());
                out.uuid(it.id());
                out.texts(it.configs());
                writePartitions(it.partitions(), out);
                yield 10;
            }
            case TopicDeleted it -> {
                out.uuid(it.id());
                yield 11;
            }
            case PartitionsAdded it -> {
                out.uuid(it.topicId());
                out.uvarint(
                        it.partitions().isEmpty() ? 0 : it.partitions().get(0).index());
                writePartitions(it.partitions(), out);
                yield 12;
            }
            case PartitionChanged it -> {
                out.uuid(it.topicId());
                out.uvarint(it.partition().index());
                PartitionCodec.write(it.partition(), out);
                yield 13;
            }
            case ConfigChanged it -> {
                out.u8(it.target().kind().code());
                out.text(it.target().name());
                out.texts(it.set());
                out.uvarint(it.removed().size());
                it.removed().forEach(out::text);
                yield 20;
            }
            case FeatureChanged it -> {
                out.text(it.feature());
                out.varint(it.level());
                yield 21;
            }
            case ProducerIdsAllocated it -> {
                out.varint(it.nodeId());
                out.varint(it.brokerEpoch());
                out.uvarint(it.nextProducerId());
                yield 22;
            }
            case AclCreated it -> {
                writeAcl(it.acl(), out);
                yield 30;
            }
            case AclDeleted it -> {
                writeAcl(it.acl(), out);
                yield 31;
            }
            case CredentialChanged it -> {
                out.text(it.user());
                out.text(it.mechanism());
                writeMaybe(it.credential(), out);
                yield 40;
            }
            case QuotaChanged it -> {
                writeMaybe(it.entity().user(), out);
                writeMaybe(it.entity().clientId(), out);
                out.text(it.key());
                out.u8(it.value().isPresent() ? 1 : 0);
                it.value().ifPresent(value -> out.i64(Double.doubleToLongBits(value)));
                yield 50;
            }
            case RemoteStoreClaimed it -> {
                out.uuid(it.storeId());
                yield 60;
            }
            case RemoteLogChanged it -> RemoteLogCodec.write(it, out);
        };
    }

    private static MetadataRecord readBody(long type, ByteReader in) {
        return switch ((int) type) {
            case 1 -> new ClusterFormed(in.text());
            case 2 -> readRegistration(in);
            case 3 -> new BrokerUnregistered(in.varint32(), in.uvarint());
            case 4 -> new BrokerFencingChanged(in.varint32(), in.uvarint(), in.u8() != 0);
            case 5 -> new BrokerLeaving(in.varint32(), in.uvarint());
            case 10 -> {
                String name = in.text();
                var id = in.uuid();
                var configs = in.texts();
                yield new TopicCreated(name, id, readPartitions(0, in), configs);
            }
            case 11 -> new TopicDeleted(in.uuid());
            case 12 -> new PartitionsAdded(in.uuid(), readPartitions((int) in.uvarint(), in));
            case 13 -> new PartitionChanged(in.uuid(), PartitionCodec.read((int) in.uvarint(), in));
            case 20 ->
                new ConfigChanged(
                        new ConfigTarget(ConfigTarget.Kind.ofCode(in.u8()), in.text()), in.texts(), readTexts(in));
            case 21 -> new FeatureChanged(in.text(), (short) in.varint32());
            case 22 -> new ProducerIdsAllocated(in.varint32(), in.varint(), in.uvarint());
            case 30 -> new AclCreated(readAcl(in));
            case 31 -> new AclDeleted(readAcl(in));
            case 40 -> new CredentialChanged(in.text(), in.text(), readMaybe(in));
            case 50 ->
                new QuotaChanged(
                        new QuotaEntity(readMaybe(in), readMaybe(in)),
                        in.text(),
                        in.u8() != 0 ? Optional.of(Double.longBitsToDouble(in.i64())) : Optional.empty());
            case 60 -> new RemoteStoreClaimed(in.uuid());
            case 61 -> new RemoteLogChanged(in.uuid(), in.varint32(), RemoteLogCodec.read(in));
            case 62 -> new RemoteLogChanged(in.uuid(), in.varint32(), RemoteLogCodec.readWithOrigins(in));
            default ->
                throw new MetadataFormatException("metadata record of unknown type " + type
                        + "; it may have been written by a newer version of this program");
        };
    }

    private static void writeRegistration(BrokerRegistered it, ByteWriter out) {
        out.varint(it.nodeId());
        out.uvarint(it.brokerEpoch());
        out.uuid(it.incarnationId());
        out.u8(it.fenced() ? 1 : 0);
        out.u8(it.rack().isPresent() ? 1 : 0);
        it.rack().ifPresent(out::text);
        out.uvarint(it.endpoints().size());
        for (Endpoint endpoint : it.endpoints()) {
            out.text(endpoint.listener());
            out.text(endpoint.securityProtocol());
            out.text(endpoint.host());
            out.uvarint(endpoint.port());
        }
    }

    private static BrokerRegistered readRegistration(ByteReader in) {
        int node = in.varint32();
        long epoch = in.uvarint();
        var incarnation = in.uuid();
        boolean fenced = in.u8() != 0;
        Optional<String> rack = in.u8() != 0 ? Optional.of(in.text()) : Optional.empty();
        int count = in.count();
        List<Endpoint> endpoints = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            endpoints.add(new Endpoint(in.text(), in.text(), in.text(), (int) in.uvarint()));
        }
        return new BrokerRegistered(node, epoch, incarnation, endpoints, rack, fenced);
    }

    private static void writeMaybe(Optional<String> text, ByteWriter out) {
        out.u8(text.isPresent() ? 1 : 0);
        text.ifPresent(out::text);
    }

    private static Optional<String> readMaybe(ByteReader in) {
        return in.u8() != 0 ? Optional.of(in.text()) : Optional.empty();
    }

    private static void writeAcl(Acl acl, ByteWriter out) {
        out.u8(acl.type().code());
        out.u8(acl.pattern().code());
        out.text(acl.name());
        out.text(acl.principal());
        out.text(acl.host());
        out.u8(acl.operation().code());
        out.u8(acl.permission().code());
    }

    private static Acl readAcl(ByteReader in) {
        return new Acl(
                ResourceType.fromCode((byte) in.u8()),
                PatternType.fromCode((byte) in.u8()),
                in.text(),
                in.text(),
                in.text(),
                AclOperation.fromCode((byte) in.u8()),
                AclPermissionType.fromCode((byte) in.u8()));
    }

    private static void writePartitions(List<PartitionImage> partitions, ByteWriter out) {
        out.uvarint(partitions.size());
        for (PartitionImage partition : partitions) {
            PartitionCodec.write(partition, out);
        }
    }

    private static List<PartitionImage> readPartitions(int firstIndex, ByteReader in) {
        int count = in.count();
        List<PartitionImage> partitions = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            partitions.add(PartitionCodec.read(firstIndex + i, in));
        }
        return partitions;
    }

    private static List<String> readTexts(ByteReader in) {
        int count = in.count();
        List<String> texts = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            texts.add(in.text());
        }
        return texts;
    }
}
