// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.consume.SharingSession;
import io.tailrace.client.internal.runtime.Bridge;
import io.vertx.core.Promise;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * A record that this member has acquired from a share group. The group delivers it again if its lock expires or this
 * member leaves.
 *
 * <p>Each method acts at once, even without a subscription to its result. The result completes when the broker has
 * stored the acknowledgement, and fails if this member no longer holds the record. Only the first accept, release or
 * reject counts; {@link #renew} may be called any number of times before it. Thread-safe.
 */
public final class SharedRecord<K, V> {

    private final ConsumerRecord<K, V> record;
    private final int deliveries;
    private final SharingSession.Acquired held;
    private final Bridge bridge;

    SharedRecord(ConsumerRecord<K, V> record, int deliveries, SharingSession.Acquired held, Bridge bridge) {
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

    /** Restarts the record's lock timeout. Requires Tailrace, or Kafka 4.3 or newer. */
    public Uni<Void> renew() {
        return acknowledge(SharingSession.RENEW);
    }

    private Uni<Void> acknowledge(byte type) {
        Promise<Void> confirmed = Promise.promise();
        bridge.own().runOnContext(go -> held.acknowledge(type, confirmed));
        return bridge.uni(confirmed::future);
    }
}
