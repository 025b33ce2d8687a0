// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.io.IOException;

/**
 * Carries requests and responses between the voters of the metadata log, as bytes. A single node has no transport.
 *
 * <p>It must not use the event bus, because the event bus depends on consensus.
 */
public interface PeerTransport extends AutoCloseable {

    /** The kinds of request. The {@link #ordinal} is sent on the wire. */
    enum Kind {
        REQUEST_VOTE,
        APPEND_ENTRIES,
        INSTALL_SNAPSHOT,
        START_LEADER_ELECTION
    }

    /** Starts receiving requests. */
    void start(Receiver receiver) throws IOException;

    /**
     * Sends a request to another voter and blocks for the response.
     *
     * @param address the voter's address when it was admitted, as in {@link QuorumConfig.Voter}; it may have moved
     *     since
     * @throws IOException if there is no response, or the receiver failed
     */
    byte[] call(int nodeId, String address, Kind kind, byte[] request) throws IOException;

    /**
     * Returns true if another node's process has ended: its machine refuses connections. Silence is not enough. Blocks,
     * so call it on a thread that may wait.
     *
     * @param nodeId as for {@link #call}
     * @param address as for {@link #call}
     */
    boolean isGone(int nodeId, String address);

    /** Returns true if a node runs a release that must not lead this one. */
    default boolean isTooOld(int nodeId) {
        return false;
    }

    @Override
    void close();

    /** Handles the requests of other voters. It must be thread-safe, and may block. */
    interface Receiver {

        /** Answers a request. */
        byte[] receive(Kind kind, byte[] request) throws IOException;

        /** An incoming connection has ended, so its node may have ended too. The default does nothing. */
        default void lostConnection() {}
    }

    /** Returns the transport of a single node, which binds no port and reaches no other node. */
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
