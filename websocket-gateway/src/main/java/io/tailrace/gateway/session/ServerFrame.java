// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import io.tailrace.gateway.presence.Member;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** What the gateway says, but for records, which are encoded where they are read; see docs/gateway-protocol.md. */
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

        public static final List<String> FEATURES = List.of("keys", "last", "presence", "schemas");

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
     * @param tokens by partition, those whose start is known
     * @param member as which others see the subscriber; empty if they do not
     */
    record Subscribed(long id, Map<Integer, Token> tokens, String member) implements ServerFrame {

        /** One that is not seen. */
        public Subscribed(long id, Map<Integer, Token> tokens) {
            this(id, tokens, "");
        }
    }

    /** Another partition is read. */
    record Assigned(long id, int partition, Token token) implements ServerFrame {}

    /** @param withinMs partitions are to be released in this time; 0 if they are somebody else's already */
    record Revoked(long id, Set<Integer> partitions, long withinMs) implements ServerFrame {}

    record Committed(long id, long seq) implements ServerFrame {}

    /** @param records as JSON: these are the client's for {@code lockMs} */
    record SharedRecords(long id, int partition, int lockMs, String records, long bytes) implements ServerFrame {}

    /** What a client said of records is written down. */
    record Answered(long id, long seq) implements ServerFrame {}

    record Token(long offset, String text) {}

    record Gap(long id, int partition, long fromOffset, long toOffset, GapReason reason) implements ServerFrame {}

    record State(long id, int partition, PartitionState state) implements ServerFrame {}

    record Unsubscribed(long id) implements ServerFrame {}

    /** The subscribers that are present. @param more the number of those that are not listed */
    record Present(long id, List<Member> members, int more) implements ServerFrame {}

    /** One is there now, or has other data. */
    record Joined(long id, Member member, int more) implements ServerFrame {}

    /** @param member its id */
    record Left(long id, String member, int more) implements ServerFrame {}

    /** Only the number of those has changed that are not listed. */
    record More(long id, int more) implements ServerFrame {}

    record Unwatched(long id) implements ServerFrame {}

    /**
     * @param offset -1 if it is not known any more
     * @param receipt how far the session is in the partition; empty if it has no name
     */
    record Published(long seq, int partition, long offset, String receipt) implements ServerFrame {}

    /** A record that is tried again and again; an answer still comes. @param text why */
    record Waits(long seq, int partition, String text) implements ServerFrame {}

    /** What to name to a node that does not know the session. */
    record Producer(String text) implements ServerFrame {}

    /**
     * @param id of the subscription that failed, and is closed by this unless told otherwise
     * @param seq of the record that was not written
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
