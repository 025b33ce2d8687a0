// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.io.IOException;

/**
 * Carries requests and responses between the voters of the metadata log, as bytes. A single node has no transport.
 *
 * <p>It must not use the event bus, because the event bus depends on consensus.
 */
public interface PeerTransport extends AutoCloseable {

    /** Kinds of request; the wire has {@link #ordinal}. */
    enum Kind {
        REQUEST_VOTE,
        APPEND_ENTRIES,
        INSTALL_SNAPSHOT,
        START_LEADER_ELECTION
    }

    /** Begins to take in requests. */
    void start(Receiver receiver) throws IOException;

    /**
     * Asks another voter and waits for the answer; on a thread that may wait.
     *
     * @param nodeId the other's
     * @param address the other's, as in {@link QuorumConfig.Voter}, when it was admitted; it may have moved since
     * @throws IOException if no answer came, also for the receiver's own failure
     */
    byte[] call(int nodeId, String address, Kind kind, byte[] request) throws IOException;

    /**
     * Whether another node's process has ended: its machine refuses connections. Silence is not enough. Blocks, so call it on a
     * thread that may wait.
     *
     * @param nodeId as for {@link #call}
     * @param address as for {@link #call}
     */
    boolean isGone(int nodeId, String address);

    @Override
    void close();

    /** Takes what comes from other voters. Safe from any thread; blocks. */
    interface Receiver {

        /** Answers a request. */
        byte[] receive(Kind kind, byte[] request) throws IOException;

        /** An incoming connection has ended, so its node may have ended too. The default does nothing. */
        default void lostConnection() {}
    }

    /** For a single node: it binds no port and reaches no other node. */
    static PeerTransport none() {
        return new PeerTransport() {
            @Override
            public void start(Receiver receiver) {}

            @Override
            public byte[] call(int nodeId, String address, Kind kind, byte[] request) throws IOException {
                throw new IOException("this node has no transport to other voters; " + kind + " to node " + nodeId);
            }

            @Override
            public boolean isGone(int nodeId, String address) {
                return false;
            }

            @Override
            public void close() {}
        };
    }
}
