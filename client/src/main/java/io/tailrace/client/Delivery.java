// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.consume.AckLedger;
import io.tailrace.client.internal.consume.GroupMember;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A record that a group has delivered to this member. Unless it is acknowledged, it is delivered again after a restart
 * or a rebalance.
 *
 * <p>Records may be acknowledged in any order and from any thread. The client commits only up to the first
 * unacknowledged record, so a crash skips no record whose work is unfinished.
 */
public final class Delivery<K, V> {

    private static final Logger log = LoggerFactory.getLogger(Delivery.class);

    private final ConsumerRecord<K, V> record;
    private final GroupMember member;
    private final AckLedger ledger;

    Delivery(ConsumerRecord<K, V> record, GroupMember member, AckLedger ledger) {
        this.record = record;
        this.member = member;
        this.ledger = ledger;
    }

    GroupMember member() {
        return member;
    }

    AckLedger ledger() {
        return ledger;
    }

    TopicPartition topicPartition() {
        return new TopicPartition(record.topic(), record.partition());
    }

    public ConsumerRecord<K, V> record() {
        return record;
    }

    /**
     * Marks the record as processed. The client commits about once a second, and when the stream ends or the partition
     * is revoked. If another member already owns the partition, that member gets the record again and the client logs a
     * warning. Use {@link #tryAcknowledge} to detect this case.
     */
    public void acknowledge() {
        warnIfLate(tryAcknowledge());
    }

    private void warnIfLate(boolean isInTime) {
        if (!isInTime && ledger.isFirstLate()) {
            log.warn(
                    "{}-{} went to another member, or the stream ended, before offset {} was acknowledged; that record"
                            + " and possibly later ones are delivered again",
                    record.topic(),
                    record.partition(),
                    record.offset());
        }
    }

    /**
     * Like {@link #acknowledge}, but reports whether the acknowledgement was in time.
     *
     * @return false if the partition has moved to another member or the stream has ended; the record is then delivered
     *     again
     */
    public boolean tryAcknowledge() {
        return ledger.acknowledged(record.offset());
    }

    /** Acknowledges this record and all earlier records that the stream has delivered from its partition. */
    public void acknowledgeUpToHere() {
        warnIfLate(ledger.acknowledgedUpTo(record.offset()));
    }

    /**
     * Delivers this record's partition again, from its first unacknowledged record, as is needed after an aborted transaction. Earlier deliveries
     * of the partition can no longer be acknowledged, and rewinding them has no effect.
     */
    public void rewind() {
        member.rewind(topicPartition(), ledger);
    }

    /**
     * Acknowledges the record and commits at once. The commit stops at the partition's first unacknowledged record, so
     * it may not include this one.
     *
     * @return completes when the coordinator has stored the offset. Fails with a {@link CommitFailedException} if the
     *     partition has moved to another member or the stream has ended; the record is then delivered again
     */
    public Uni<Void> commit() {
        return Uni.createFrom().deferred(() -> {
            long end = tryAcknowledge() ? ledger.position() : record.offset() + 1;
            return member.commit(topicPartition(), ledger, end);
        });
    }
}
