// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.group.streams.StreamsRequest.Beaten;
import io.tailrace.cluster.group.streams.StreamsRequest.Heartbeat;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A member that behaves like a Kafka Streams thread. It sends its topology when it joins, and takes the assigned tasks. It reports its tasks
 * when they have changed or its last heartbeat failed.
 */
final class StreamsThread {

    private final StreamsBench bench;
    private final String memberId;
    private final String processId;
    private final @Nullable String instanceId;
    private Topology topology = StreamsBench.WORD_COUNT;
    private int epoch;
    private int endpointEpoch = -1;
    private @Nullable TaskOffsets offsets;
    private NavigableMap<TaskId, TaskRole> owned = new TreeMap<>();
    private @Nullable NavigableMap<TaskId, TaskRole> given;
    private @Nullable NavigableMap<TaskId, TaskRole> lastSent;

    StreamsThread(StreamsBench bench, String memberId, String processId) {
        this(bench, memberId, processId, null);
    }

    StreamsThread(StreamsBench bench, String memberId, String processId, @Nullable String instanceId) {
        this.bench = bench;
        this.memberId = memberId;
        this.processId = processId;
        this.instanceId = instanceId;
    }

    StreamsThread running(Topology other) {
        topology = other;
        return this;
    }

    /** Says from now on how much state it has. */
    StreamsThread reporting(@Nullable TaskOffsets told) {
        offsets = told;
        return this;
    }

    /** Lets each speak in turn until there is nothing more to move. */
    static void settle(StreamsThread... threads) {
        for (int round = 0; round < 10; round++) {
            threads[0].bench.advance(1_000);
            for (StreamsThread thread : threads) {
                thread.beatAndReconcile();
            }
        }
    }

    Heartbeat next() {
        boolean joins = epoch == 0;
        Map<TaskId, TaskRole> says = joins ? Map.of() : owned.equals(lastSent) ? null : new TreeMap<>(owned);
        return new Heartbeat(
                StreamsBench.GROUP,
                memberId,
                epoch,
                endpointEpoch,
                instanceId,
                null,
                "client",
                "/127.0.0.1",
                joins ? 60_000 : -1,
                joins ? topology : null,
                says,
                joins ? processId : null,
                joins ? new MemberTraits.Endpoint(processId, 80) : null,
                joins ? Map.of() : null,
                offsets,
                false);
    }

    /** Sends a heartbeat and takes the answer in. */
    Beaten beat() {
        Heartbeat next = next();
        Beaten beaten = bench.ask(next);
        if (beaten.error() == Errors.FENCED_MEMBER_EPOCH || beaten.error() == Errors.UNKNOWN_MEMBER_ID) {
            abandon();
        } else if (beaten.error() == Errors.NONE) {
            if (next.owned() != null && !next.joins()) {
                lastSent = new TreeMap<>(next.owned());
            }
            epoch = beaten.memberEpoch();
            endpointEpoch = beaten.endpointEpoch();
            if (beaten.assignment() != null) {
                given = beaten.assignment();
            }
        }
        return beaten;
    }

    /** Sends a heartbeat whose answer gets lost; the next one names its tasks again. */
    void beatInTheDark() {
        bench.ask(next());
        lastSent = null;
    }

    void reconcile() {
        if (given != null) {
            owned = new TreeMap<>(given);
            given = null;
        }
    }

    Beaten beatAndReconcile() {
        Beaten beaten = beat();
        reconcile();
        return beaten;
    }

    void leave(int how) {
        bench.ask(at(how));
        abandon();
    }

    /** A heartbeat in this member epoch, which says nothing that it need not say. */
    Heartbeat at(int memberEpoch) {
        if (memberEpoch == StreamsRequest.JOIN_EPOCH) {
            abandon();
            return next();
        }
        return new Heartbeat(
                StreamsBench.GROUP,
                memberId,
                memberEpoch,
                endpointEpoch,
                instanceId,
                null,
                "client",
                "/127.0.0.1",
                -1,
                null,
                null,
                null,
                null,
                null,
                null,
                false);
    }

    /** Stops working; the next heartbeat joins. */
    void abandon() {
        owned = new TreeMap<>();
        given = null;
        lastSent = null;
        epoch = 0;
    }

    String memberId() {
        return memberId;
    }

    String processId() {
        return processId;
    }

    int epoch() {
        return epoch;
    }

    NavigableMap<TaskId, TaskRole> owned() {
        return owned;
    }

    long active() {
        return owned.values().stream().filter(role -> role == TaskRole.ACTIVE).count();
    }

    TaskAssignment assignment() {
        return Objects.requireNonNull(bench.group().member(memberId)).assignment();
    }
}
