// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A record that a group gave to this member. It comes again, to this member or another, unless it is acknowledged.
 *
 * <p>Acknowledge in any order and from any thread. What is committed is the longest run without a gap, so that nothing that is still worked on is skipped after a crash.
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
     * Marks the record as processed. It is committed soon, at the latest when the stream ends or the partition goes to another
     * member. If the partition has gone already, that member gets the record again and the client logs it;
     * {@link #tryAcknowledge} reports that to the caller.
     */
    public void acknowledge() {
        warnIfLate(tryAcknowledge());
    }

    private void warnIfLate(boolean isInTime) {
        if (!isInTime && ledger.isFirstLate()) {
            log.warn(
                    "{}-{} went to another member, or the stream ended, before offset {} was acknowledged: it comes"
                            + " again, and maybe others after it",
                    record.topic(),
                    record.partition(),
                    record.offset());
        }
    }

    /**
     * As {@link #acknowledge}, and says whether it was in time.
     *
     * @return false if the partition went to another member meanwhile, or the stream has ended: the record comes again
     */
    public boolean tryAcknowledge() {
        return ledger.acknowledged(record.offset());
    }

    /** As {@link #acknowledge}, for this record and all before it in its partition that this stream has delivered. */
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
     * As {@link #acknowledge}, and commits at once instead of within a second: up to the first record that is not acknowledged, so that this one is held back by an open one before it.
     *
     * @return completes when the group knows. Fails with {@link CommitFailedException} if the partition went to another member meanwhile, or the stream has ended: the record comes again
     */
    public Uni<Void> commit() {
        return Uni.createFrom().deferred(() -> {
            long end = tryAcknowledge() ? ledger.position() : record.offset() + 1;
            return member.commit(topicPartition(), ledger, end);
        });
    }
}
