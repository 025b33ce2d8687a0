// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata.codec;

import io.tailrace.cluster.metadata.PartitionImage;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes a partition for {@link MetadataRecordCodec} (the {@code partition} rule of its grammar). Fields that still
 * have the values of a new partition take no bytes.
 *
 * <p>All flags are in use, so another field needs a new record version. A release that predates the {@code LATE} flag
 * cannot read a record that has it set.
 *
 * <p>A handover is stored as a node id that cannot exist, at the end of the last known ELR. Earlier releases read such a
 * record, and drop the id when they next compute that list. So a handover does not rule out a downgrade. An unclean
 * election is stored in the same way.
 */
final class PartitionCodec {

    private static final int ISR = 0x01;
    private static final int ELR = 0x02;
    private static final int LAST_KNOWN_ELR = 0x04;
    private static final int ADDING = 0x08;
    private static final int REMOVING = 0x10;
    private static final int LEADER = 0x20;
    private static final int EPOCHS = 0x40;
    private static final int LATE = 0x80;

    private static final int HANDOVER_MARK = -1;
    private static final int UNCLEAN_MARK = -2;

    private PartitionCodec() {}

    static void write(PartitionImage it, ByteWriter out) {
        List<Integer> lastKnownElr = withMarks(it);
        int flags = (it.isr().equals(it.replicas()) ? 0 : ISR)
                | (it.elr().isEmpty() ? 0 : ELR)
                | (lastKnownElr.isEmpty() ? 0 : LAST_KNOWN_ELR)
                | (it.addingReplicas().isEmpty() ? 0 : ADDING)
                | (it.removingReplicas().isEmpty() ? 0 : REMOVING)
                | (it.leader() == firstOf(it.replicas()) ? 0 : LEADER)
                | (it.leaderEpoch() == 0 && it.partitionEpoch() == 0 ? 0 : EPOCHS)
                | (it.late().isEmpty() ? 0 : LATE);
        out.u8(flags);
        out.ints(it.replicas());
        writeIf(flags & ISR, it.isr(), out);
        writeIf(flags & ELR, it.elr(), out);
        writeIf(flags & LAST_KNOWN_ELR, lastKnownElr, out);
        writeIf(flags & ADDING, it.addingReplicas(), out);
        writeIf(flags & REMOVING, it.removingReplicas(), out);
        if ((flags & LEADER) != 0) {
            out.varint(it.leader());
        }
        if ((flags & EPOCHS) != 0) {
            out.uvarint(it.leaderEpoch());
            out.uvarint(it.partitionEpoch());
        }
        writeIf(flags & LATE, it.late(), out);
    }

    static PartitionImage read(int index, ByteReader in) {
        int flags = in.u8();
        List<Integer> replicas = in.ints();
        List<Integer> isr = (flags & ISR) != 0 ? in.ints() : replicas;
        List<Integer> elr = readIf(flags & ELR, in);
        List<Integer> lastKnownElr = readIf(flags & LAST_KNOWN_ELR, in);
        List<Integer> adding = readIf(flags & ADDING, in);
        List<Integer> removing = readIf(flags & REMOVING, in);
        int leader = (flags & LEADER) != 0 ? in.varint32() : firstOf(replicas);
        boolean epochs = (flags & EPOCHS) != 0;
        int leaderEpoch = epochs ? (int) in.uvarint() : 0;
        int partitionEpoch = epochs ? (int) in.uvarint() : 0;
        boolean handingOver = lastKnownElr.contains(HANDOVER_MARK);
        boolean unclean = lastKnownElr.contains(UNCLEAN_MARK);
        return new PartitionImage(
                index,
                replicas,
                isr,
                elr,
                handingOver || unclean
                        ? lastKnownElr.stream()
                                .filter(it -> it != HANDOVER_MARK && it != UNCLEAN_MARK)
                                .toList()
                        : lastKnownElr,
                adding,
                removing,
                leader,
                leaderEpoch,
                partitionEpoch,
                readIf(flags & LATE, in),
                handingOver,
                unclean);
    }

    private static List<Integer> withMarks(PartitionImage it) {
        List<Integer> marked = new ArrayList<>(it.lastKnownElr());
        if (it.unclean()) {
            marked.add(UNCLEAN_MARK);
        }
        if (it.handingOver()) {
            marked.add(HANDOVER_MARK);
        }
        return marked;
    }

    private static int firstOf(List<Integer> replicas) {
        return replicas.isEmpty() ? PartitionImage.NO_LEADER : replicas.get(0);
    }

    private static void writeIf(int flag, List<Integer> list, ByteWriter out) {
        if (flag != 0) {
            out.ints(list);
        }
    }

    private static List<Integer> readIf(int flag, ByteReader in) {
        return flag != 0 ? in.ints() : List.of();
    }
}
