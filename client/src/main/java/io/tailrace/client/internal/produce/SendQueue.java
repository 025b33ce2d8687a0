// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.infrastructure.Infrastructure;
import io.smallrye.mutiny.operators.AbstractUni;
import io.smallrye.mutiny.subscription.UniSubscriber;
import io.smallrye.mutiny.subscription.UniSubscription;
import io.tailrace.client.internal.runtime.Bridge;
import io.tailrace.client.internal.runtime.CallScope;
import io.vertx.core.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Passes records from any thread to the client's context, and their outcomes back to the senders' contexts. Each task
 * moves all queued items, because a task for each record would cost more than the record.
 */
public final class SendQueue<K, V> {

    private final Bridge bridge;
    private final Writer writer;
    private final Function<ProducerRecord<K, V>, Outgoing> encoder;
    private final Inbox arrived;

    /** The finished sends whose subscribers have not been notified yet. Confined to the client's context. */
    private List<Sent> over = new ArrayList<>();

    /** @param encoder called on each subscriber's thread, because a serializer may be slow */
    public SendQueue(Bridge bridge, Writer writer, Function<ProducerRecord<K, V>, Outgoing> encoder) {
        this.bridge = bridge;
        this.writer = writer;
        this.encoder = encoder;
        this.arrived = writer.newInbox(bridge.own(), this::take);
    }

    public Uni<RecordMetadata> send(ProducerRecord<K, V> record) {
        return Infrastructure.onUniCreation(new AbstractUni<RecordMetadata>() {

            @Override
            public void subscribe(UniSubscriber<? super RecordMetadata> subscriber) {
                CallScope scope = CallScope.of(subscriber);
                Sent sent = scope == null
                        ? new Sent(bridge.caller(), subscriber)
                        : new SentInCall(bridge.caller(), subscriber, scope);
                subscriber.onSubscribe(sent);
                Outgoing encoded;
                try {
                    encoded = encoder.apply(record);
                } catch (RuntimeException unserializable) {
                    subscriber.onFailure(unserializable);
                    return;
                }
                encoded.setReceipt(sent);
                sent.start(encoded);
            }
        });
    }

    private void take() {
        arrived.rearm();
        for (Outgoing record = arrived.poll(); record != null; record = arrived.poll()) {
            writer.write(record);
        }
    }

    private void report() {
        List<Sent> all = over;
        over = new ArrayList<>(all.size()); // the next round probably has a similar size
        for (int i = 0; i < all.size(); ) {
            Context caller = all.get(i).caller;
            int first = i;
            while (i < all.size() && all.get(i).caller.equals(caller)) {
                i++;
            }
            List<Sent> its = all.subList(first, i);
            caller.runOnContext(go -> its.forEach(Sent::report));
        }
    }

    private class Sent implements Outgoing.Receipt, UniSubscription {

        final Context caller;

        /** Null after the report, or after cancellation. A record that may have reached a broker is still written. */
        volatile @Nullable UniSubscriber<? super RecordMetadata> subscriber;

        private @Nullable RecordMetadata where;
        private @Nullable Throwable cause;

        Sent(Context caller, UniSubscriber<? super RecordMetadata> subscriber) {
            this.caller = caller;
            this.subscriber = subscriber;
        }

        void start(Outgoing record) {
            arrived.add(record);
        }

        @Override
        public void written(RecordMetadata there) {
            where = there;
            end();
        }

        @Override
        public void failed(Throwable why) {
            cause = why;
            end();
        }

        private void end() {
            over.add(this);
            if (over.size() == 1) {
                bridge.own().runOnContext(go -> SendQueue.this.report());
            }
        }

        void report() {
            UniSubscriber<? super RecordMetadata> waiting = subscriber;
            if (waiting == null) {
                return;
            }
            subscriber = null;
            if (cause != null) {
                waiting.onFailure(cause);
            } else {
                waiting.onItem(where);
            }
        }

        @Override
        public void cancel() {
            subscriber = null;
        }

        @Override
        public boolean isCancelled() {
            return subscriber == null;
        }
    }

    /** The send of a handler. It is a class of its own, so that other sends do not pay for its fields. */
    private final class SentInCall extends Sent implements CallScope.Member {

        private final CallScope scope;
        private final long startNanos = System.nanoTime();
        private volatile boolean isInDoubt;

        SentInCall(Context caller, UniSubscriber<? super RecordMetadata> subscriber, CallScope scope) {
            super(caller, subscriber);
            this.scope = scope;
        }

        @Override
        void start(Outgoing record) {
            Throwable refusal = scope.add(this);
            if (refusal == null) {
                super.start(record);
            } else {
                withdraw(refusal);
            }
        }

        @Override
        void report() {
            scope.remove(this, false);
            CallScope.run(scope, super::report);
        }

        @Override
        public void cancel() {
            super.cancel();
            scope.remove(this, true);
        }

        @Override
        public void withdraw(@Nullable Throwable why) {
            UniSubscriber<? super RecordMetadata> waiting = subscriber;
            subscriber = null;
            if (waiting != null && why != null) {
                caller.runOnContext(there -> waiting.onFailure(why));
            }
        }

        @Override
        public void sent() {
            isInDoubt = true;
        }

        @Override
        public boolean isInDoubt() {
            return isInDoubt;
        }

        @Override
        public long waitNanos() {
            return System.nanoTime() - startNanos;
        }
    }
}
