// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.transaction;

import io.tailrace.client.internal.consume.AckLedger;
import io.tailrace.client.internal.consume.GroupMember;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * The acknowledgements of one transaction. The {@code add} methods are thread-safe; all others run on the client's
 * context.
 */
public final class TransactedOffsets {

    /** A partition that a group member owns, with the ledger of its acknowledgements. */
    private record Source(GroupMember member, TopicPartition partition, AckLedger ledger) {}

    private record Noted(Source source, long offset) {}

    /** Offsets that the application has added with {@code sendOffsets}, for a consumer outside this client's groups. */
    private record Foreign(ConsumerGroupMetadata group, Map<TopicPartition, Long> offsets) {}

    private final Queue<Noted> noted = new ConcurrentLinkedQueue<>();
    private final Queue<Foreign> foreign = new ConcurrentLinkedQueue<>();
    private final Map<Source, TreeSet<Long>> acknowledged = new HashMap<>();
    private final Map<Source, Long> positions = new HashMap<>();

    public void add(GroupMember member, AckLedger ledger, TopicPartition partition, long offset) {
        noted.add(new Noted(new Source(member, partition, ledger), offset));
    }

    public void add(ConsumerGroupMetadata group, Map<TopicPartition, Long> offsets) {
        foreign.add(new Foreign(group, Map.copyOf(offsets)));
    }

    /** Sends the offsets to their group coordinators. They take effect when the transaction commits. */
    Future<Void> commit(TransactionSession session) {
        for (Noted one = noted.poll(); one != null; one = noted.poll()) {
            acknowledged.computeIfAbsent(one.source(), first -> new TreeSet<>()).add(one.offset());
        }
        Map<GroupMember, Map<TopicPartition, Long>> byMember = new HashMap<>();
        for (Map.Entry<Source, TreeSet<Long>> entry : acknowledged.entrySet()) {
            Source source = entry.getKey();
            long position = source.ledger().positionWith(entry.getValue());
            if (position < 0) {
                return Future.failedFuture(isGone(source.partition()));
            }
            if (position <= entry.getValue().last()) {
                return Future.failedFuture(new IllegalStateException(
                        "offset %d of %s was acknowledged in a transaction while offset %d is open: acknowledge in order"
                                .formatted(entry.getValue().last(), source.partition(), position)));
            }
            positions.put(source, position);
            byMember.computeIfAbsent(source.member(), first -> new HashMap<>()).put(source.partition(), position);
        }
        positions.keySet().forEach(source -> source.ledger().isInTransaction(true));
        List<Future<Void>> commits = new ArrayList<>();
        byMember.forEach((member, offsets) -> commits.add(session.addOffsets(member.groupId())
                .compose(writer -> member.commitIn(session.transactionalId(), writer, offsets, this::requireOwned))));
        foreign.forEach(one -> commits.add(session.commitOffsets(one.group(), one.offsets())));
        return Future.all(commits).mapEmpty();
    }

    private void requireOwned() {
        for (Source source : positions.keySet()) {
            if (source.ledger().isLost()) {
                throw isGone(source.partition());
            }
        }
    }

    private static CommitFailedException isGone(TopicPartition partition) {
        return new CommitFailedException(partition
                + " went to another member, or the stream ended, before the transaction was committed: its records are delivered"
                + " again");
    }

    void committed() {
        positions.forEach((source, position) -> {
            source.ledger().committed(position);
            source.ledger().isInTransaction(false);
            acknowledged.getOrDefault(source, new TreeSet<>()).forEach(source.ledger()::acknowledged);
        });
    }

    /** Resumes regular commits after an abort. The records stay unacknowledged. */
    void aborted() {
        positions.keySet().forEach(source -> source.ledger().isInTransaction(false));
    }

    /**
     * Handles a transaction whose outcome is unknown. The members fetch their committed offsets and continue from
     * there.
     */
    void doubt() {
        positions.keySet().forEach(source -> source.member().readAgain(source.partition(), source.ledger()));
    }
}
