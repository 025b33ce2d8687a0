// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.consume.LockedRecord;
import io.tailrace.client.internal.consume.SharingSession;
import io.tailrace.client.internal.runtime.Bridge;
import io.vertx.core.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.InvalidRecordStateException;

/**
 * A record that this member has acquired from a share group. The group delivers it again if its lock expires or this
 * member leaves.
 *
 * <p>Each method acts at once, even without a subscription to its result. The result completes when the broker has
 * stored the acknowledgement. It also completes if the lock was lost, as in a restart of the broker: the client logs that,
 * and another member may get the record. It fails once the stream has ended. Only the first accept, release or
 * reject counts; {@link #renew} may be called any number of times before it. Thread-safe.
 */
public final class SharedRecord<K, V> {

    private final ConsumerRecord<K, V> record;
    private final int deliveries;
    private final LockedRecord held;
    private final Bridge bridge;

    SharedRecord(ConsumerRecord<K, V> record, int deliveries, LockedRecord held, Bridge bridge) {
        this.record = record;
        this.deliveries = deliveries;
        this.held = held;
        this.bridge = bridge;
    }

    public ConsumerRecord<K, V> record() {
        return record;
    }

    /** Returns the delivery count, which is 1 for the first delivery. */
    public int deliveries() {
        return deliveries;
    }

    /** Marks the record as processed. */
    public Uni<Void> accept() {
        return acknowledge(SharingSession.ACCEPT);
    }

    /** Like {@link #accept}. The result is false if the lock was lost, so that another member may get the record. */
    public Uni<Boolean> tryAccept() {
        return send(SharingSession.ACCEPT);
    }

    /** Releases the record, so that the group delivers it again to any member. */
    public Uni<Void> release() {
        return acknowledge(SharingSession.RELEASE);
    }

    /**
     * Rejects the record, so that it is not delivered again. It goes to the group's dead letter topic, if there is one.
     */
    public Uni<Void> reject() {
        return acknowledge(SharingSession.REJECT);
    }

    /** Restarts the record's lock timeout, and fails if the lock is lost. Requires Tailrace, or Kafka 4.3 or newer. */
    public Uni<Void> renew() {
        return send(SharingSession.RENEW)
                .chain(isRenewed -> isRenewed
                        ? Uni.createFrom().voidItem()
                        : Uni.createFrom()
                                .failure(new InvalidRecordStateException(
                                        "the lock is lost; the record is delivered again")));
    }

    private Uni<Void> acknowledge(byte type) {
        return send(type).replaceWithVoid();
    }

    private Uni<Boolean> send(byte type) {
        Future<Boolean> stored = held.acknowledge(type);
        return bridge.uni(() -> stored);
    }
}
