// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import io.tailrace.gateway.presence.Member;
import io.tailrace.gateway.presence.Signals;
import io.tailrace.gateway.search.Older;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The frames that the gateway sends, except records, which are encoded where they are read; see docs/gateway-protocol.md. */
public sealed interface ServerFrame {

    /**
     * @param resumed whether the node remembers the session; empty if the client named none
     * @param expiresMs when the connection ends, unless its token is replaced before; empty if it came without one
     * @param nodes addresses at which the client can continue when this node is away
     * @param features what this node serves beyond the first release
     */
    record Welcome(
            String connection,
            int node,
            Limits limits,
            Optional<Boolean> resumed,
            Optional<Long> expiresMs,
            List<String> nodes,
            List<String> features)
            implements ServerFrame {

        public static final List<String> FEATURES = List.of("keys", "last", "presence", "schemas", "signals", "value");

        /** With all features. */
        public Welcome(
                String connection,
                int node,
                Limits limits,
                Optional<Boolean> resumed,
                Optional<Long> expiresMs,
                List<String> nodes) {
            this(connection, node, limits, resumed, expiresMs, nodes, FEATURES);
        }
    }

    /**
     * @param tokens the resume tokens of the partitions whose start is known
     * @param member the subscriber's id in presence lists; empty if it is not listed
     */
    record Subscribed(long id, Map<Integer, Token> tokens, String member, Optional<Older> history)
            implements ServerFrame {

        /** A subscription that does not begin with history. */
        public Subscribed(long id, Map<Integer, Token> tokens, String member) {
            this(id, tokens, member, Optional.empty());
        }

        /** A subscription without presence. */
        public Subscribed(long id, Map<Integer, Token> tokens) {
            this(id, tokens, "");
        }
    }

    /** The subscription has skipped ahead to these positions, because no record before them matches its filter. */
    record Advanced(long id, Map<Integer, Token> tokens) implements ServerFrame {}

    /** The subscription now reads this partition too. */
    record Assigned(long id, int partition, Token token) implements ServerFrame {}

    /** @param withinMs the time in which to release the partitions; 0 if other members already own them */
    record Revoked(long id, Set<Integer> partitions, long withinMs) implements ServerFrame {}

    record Committed(long id, long seq) implements ServerFrame {}

    /** @param records the records as JSON; the client holds their locks for {@code lockMs} */
    record SharedRecords(long id, int partition, int lockMs, String records, long bytes) implements ServerFrame {}

    /** The client's acknowledgement is durable. */
    record Answered(long id, long seq) implements ServerFrame {}

    record Token(long offset, String text) {}

    record Gap(long id, int partition, long fromOffset, long toOffset, GapReason reason) implements ServerFrame {}

    record State(long id, int partition, PartitionState state) implements ServerFrame {}

    record Unsubscribed(long id) implements ServerFrame {}

    /**
     * The current members of a presence list.
     *
     * @param more the number of further members that are not listed
     */
    record Present(long id, List<Member> members, int more) implements ServerFrame {}

    /** A member has joined, or its data has changed. */
    record Joined(long id, Member member, int more) implements ServerFrame {}

    /** @param member its id */
    record Left(long id, String member, int more) implements ServerFrame {}

    /** Only the number of unlisted members has changed. */
    record More(long id, int more) implements ServerFrame {}

    /** A signal, which is a message that is not stored. Only watches that asked for signals get it. */
    record Signalled(long id, Signals.Signal signal) implements ServerFrame {}

    record Unwatched(long id) implements ServerFrame {}

    /**
     * @param offset -1 if it is no longer known
     * @param receipt the session's progress in the partition; empty for a session without an id
     */
    record Published(long seq, int partition, long offset, String receipt) implements ServerFrame {}

    /**
     * A record is delayed by retries; its result will follow.
     *
     * @param text the reason
     */
    record Waits(long seq, int partition, String text) implements ServerFrame {}

    /** The producer id, which the client presents to a node that does not know the session. */
    record Producer(String text) implements ServerFrame {}

    /**
     * @param id the subscription that failed. The error ends it, except in the cases that docs/gateway-protocol.md
     *     lists
     * @param seq the record that was not written
     */
    record Failed(OptionalLong id, OptionalLong seq, ErrorCode code, String text) implements ServerFrame {

        /** A record was not written. */
        public static Failed ofRecord(long seq, ErrorCode code, String text) {
            return new Failed(OptionalLong.empty(), OptionalLong.of(seq), code, text);
        }
    }

    record Pong() implements ServerFrame {}

    /** The server stops; connect again after this time, which differs from client to client. */
    record Drain(long afterMs) implements ServerFrame {}
}
