// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.jspecify.annotations.Nullable;

/** One member of a classic group. Not replicated: its {@link ClassicGroup} and {@link Rebalances} change it. */
final class ClassicMember {

    private static final long NOT_WAITING = -1;
    static final byte[] NOTHING = {};

    private final String memberId;
    private final @Nullable String instanceId;
    private final String clientId;
    private final String clientHost;
    private List<ClassicProtocol> protocols;
    private int sessionTimeoutMs;
    private int rebalanceTimeoutMs;
    private byte[] assignment = NOTHING;

    private long joinTicket = NOT_WAITING;
    private long syncTicket = NOT_WAITING;
    /**
     * True until the member has completed its first rebalance. It sends no heartbeats before that, so the coordinator
     * would not notice if its client died.
     */
    private boolean fresh;

    private boolean disconnected;

    ClassicMember(
            String memberId,
            @Nullable String instanceId,
            String clientId,
            String clientHost,
            List<ClassicProtocol> protocols,
            int sessionTimeoutMs,
            int rebalanceTimeoutMs) {
        this.memberId = memberId;
        this.instanceId = instanceId;
        this.clientId = clientId;
        this.clientHost = clientHost;
        this.protocols = List.copyOf(protocols);
        this.sessionTimeoutMs = sessionTimeoutMs;
        this.rebalanceTimeoutMs = rebalanceTimeoutMs;
    }

    /** Returns this member under another id, without its waiting requests. */
    ClassicMember renamed(String newMemberId) {
        ClassicMember renamed = new ClassicMember(
                newMemberId, instanceId, clientId, clientHost, protocols, sessionTimeoutMs, rebalanceTimeoutMs);
        renamed.assignment = assignment;
        return renamed;
    }

    void update(JoinGroupRequestData join) {
        protocols = ClassicProtocol.of(join);
        sessionTimeoutMs = join.sessionTimeoutMs();
        rebalanceTimeoutMs = join.rebalanceTimeoutMs();
    }

    boolean matches(JoinGroupRequestData join) {
        return protocols.equals(ClassicProtocol.of(join));
    }

    byte[] metadata(String protocol) {
        return find(protocol).map(ClassicProtocol::metadata).orElse(NOTHING);
    }

    boolean knows(String protocol) {
        return find(protocol).isPresent();
    }

    private Optional<ClassicProtocol> find(String protocol) {
        return protocols.stream().filter(known -> known.name().equals(protocol)).findFirst();
    }

    /** Returns this member's most preferred protocol among the candidates, which every member supports. */
    Optional<String> vote(List<String> candidates) {
        return protocols.stream()
                .map(ClassicProtocol::name)
                .filter(candidates::contains)
                .findFirst();
    }

    boolean awaitsJoin() {
        return joinTicket != NOT_WAITING;
    }

    boolean awaitsSync() {
        return syncTicket != NOT_WAITING;
    }

    void parkJoin(long ticket) {
        joinTicket = ticket;
    }

    void parkSync(long ticket) {
        syncTicket = ticket;
    }

    /**
     * Removes and returns the id of the member's JoinGroup request that waits for a response. Returns -1 if there is
     * none.
     */
    long takeJoin() {
        long ticket = joinTicket;
        joinTicket = NOT_WAITING;
        return ticket;
    }

    long takeSync() {
        long ticket = syncTicket;
        syncTicket = NOT_WAITING;
        return ticket;
    }

    String memberId() {
        return memberId;
    }

    @Nullable
    String instanceId() {
        return instanceId;
    }

    boolean isStatic() {
        return instanceId != null;
    }

    String clientId() {
        return clientId;
    }

    String clientHost() {
        return clientHost;
    }

    List<ClassicProtocol> protocols() {
        return protocols;
    }

    int sessionTimeoutMs() {
        return sessionTimeoutMs;
    }

    int rebalanceTimeoutMs() {
        return rebalanceTimeoutMs;
    }

    byte[] assignment() {
        return assignment;
    }

    void assign(byte[] bytes) {
        assignment = bytes;
    }

    /** Returns true if the member's connection has closed, and the member has sent no request since. */
    boolean isDisconnected() {
        return disconnected;
    }

    void setDisconnected(boolean isDisconnected) {
        disconnected = isDisconnected;
    }

    boolean isFresh() {
        return fresh;
    }

    void setFresh(boolean isFresh) {
        fresh = isFresh;
    }
}
