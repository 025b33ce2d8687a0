// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What a client of the gateway may say; see docs/gateway-protocol.md. */
public sealed interface ClientFrame {

    /**
     * The first frame of a connection.
     *
     * @param session under which published records are remembered; empty for none
     * @param token that says who comes, if nothing else did, or that he may stay for longer
     * @param name that the client has chosen for itself, for operators
     */
    record Hello(Optional<Session> session, Optional<String> token, Optional<String> name) implements ClientFrame {

        /** Without the token. */
        @Override
        public String toString() {
            return "Hello[" + session + "]";
        }
    }

    /**
     * A publish session.
     *
     * @param producerId under which records were written that have no answer yet; -1 if none were
     * @param receipts how far that is, one for each partition
     */
    record Session(String id, long producerId, List<PublishReceipt> receipts) {}

    /**
     * @param id chosen by the client, unique among its open subscriptions
     * @param partitions empty for all that the topic has
     * @param group of which to be a member, which then says which partitions; empty for none
     * @param records first credit
     * @param bytes first credit
     * @param presence JSON object that others see beside this subscriber; empty for one that is not seen
     * @param decode whether records that name a schema also come as JSON; if empty, they do in the JSON sub-protocol
     */
    record Subscribe(
            long id,
            String topic,
            List<Integer> partitions,
            Optional<String> group,
            From from,
            Filter filter,
            Pace pace,
            Format format,
            long records,
            long bytes,
            Optional<String> presence,
            Optional<Boolean> decode)
            implements ClientFrame {

        /** One that leaves decoding to the sub-protocol. */
        public Subscribe(
                long id,
                String topic,
                List<Integer> partitions,
                Optional<String> group,
                From from,
                Filter filter,
                Pace pace,
                Format format,
                long records,
                long bytes,
                Optional<String> presence) {
            this(id, topic, partitions, group, from, filter, pace, format, records, bytes, presence, Optional.empty());
        }

        /** One that is not seen. */
        public Subscribe(
                long id,
                String topic,
                List<Integer> partitions,
                Optional<String> group,
                From from,
                Filter filter,
                Pace pace,
                Format format,
                long records,
                long bytes) {
            this(id, topic, partitions, group, from, filter, pace, format, records, bytes, Optional.empty());
        }
    }

    /**
     * Lists the subscribers that are present, and then those that come and go.
     *
     * @param key only those that subscribed to this key; null for all of the topic
     */
    record Watch(long id, String topic, @Nullable ByteBuffer key) implements ClientFrame {}

    record Unwatch(long id) implements ClientFrame {}

    /**
     * A member of a share group, which has records of a topic to itself until it says what became of them.
     *
     * @param records first credit
     * @param bytes first credit
     */
    record Share(long id, String topic, String group, long records, long bytes) implements ClientFrame {}

    /**
     * What became of records that the client has.
     *
     * @param seq chosen by the client; comes back with the answer
     */
    record Answer(long id, long seq, int partition, List<Long> offsets, ShareAnswer as) implements ClientFrame {}

    record AddCredit(long id, long records, long bytes) implements ClientFrame {}

    record Unsubscribe(long id) implements ClientFrame {}

    /** @param seq chosen by the client; comes back with the answer */
    record Publish(long seq, String topic, NewRecord record) implements ClientFrame {}

    /**
     * The group is done up to here.
     *
     * @param seq chosen by the client; comes back with the answer
     * @param offsets of the next records, by partition
     */
    record Commit(long id, long seq, Map<Integer, Position> offsets) implements ClientFrame {}

    /** Partitions that were to be given back are done with. */
    record Release(long id, Set<Integer> partitions) implements ClientFrame {}

    record Ping() implements ClientFrame {}
}
