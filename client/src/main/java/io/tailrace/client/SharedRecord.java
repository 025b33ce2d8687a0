// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.vertx.core.Promise;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * A record that a share group has locked for this member. Others get it if nothing is said of it in time, or if the member ends.
 *
 * <p>Each method acts at once, even without a subscription to its result. The result completes when the broker has saved the
 * outcome, and fails if this member no longer held the record. Safe from any thread. The first outcome counts; {@link #renew} may
 * be called repeatedly before it.
 */
public final class SharedRecord<K, V> {

    private final ConsumerRecord<K, V> record;
    private final int deliveries;
    private final SharingSession.Held held;
    private final Bridge bridge;

    SharedRecord(ConsumerRecord<K, V> record, int deliveries, SharingSession.Held held, Bridge bridge) {
        this.record = record;
        this.deliveries = deliveries;
        this.held = held;
        this.bridge = bridge;
    }

    public ConsumerRecord<K, V> record() {
        return record;
    }

    /** How often the record has been delivered; 1 for the first time. */
    public int deliveries() {
        return deliveries;
    }

    /** It has been dealt with. */
    public Uni<Void> accept() {
        return say(SharingSession.ACCEPT);
    }

    /** Has the record delivered again, to this member or another. */
    public Uni<Void> release() {
        return say(SharingSession.RELEASE);
    }

    /** The record is not delivered again. It goes to the dead letters if the group has some. */
    public Uni<Void> reject() {
        return say(SharingSession.REJECT);
    }

    /** This member needs it for as long again. Needs a broker from Kafka 4.3 on. */
    public Uni<Void> renew() {
        return say(SharingSession.RENEW);
    }

    private Uni<Void> say(byte type) {
        Promise<Void> confirmed = Promise.promise();
        bridge.own().runOnContext(go -> held.say(type, confirmed));
        return bridge.uni(confirmed::future);
    }
}
