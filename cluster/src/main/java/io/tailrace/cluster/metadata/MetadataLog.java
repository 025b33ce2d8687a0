// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The replicated log of the cluster's metadata. Its entries have the same order on every node, and survive crashes of any
 * minority.
 *
 * <p>Started once and closed once. {@link #append}, {@link #resign} and {@link #close} may be called from any thread.
 */
public interface MetadataLog extends AutoCloseable {

    /**
     * Opens the log and starts passing its entries to the listener. Blocks while it reads the files.
     *
     * @throws IOException if the files cannot be read or belong to another cluster
     */
    void start(Listener listener) throws IOException;

    /**
     * Appends one entry, if this node leads the log in the given term. Entries are applied whole.
     *
     * @param term the term in which the entry was decided. A leader may have been replaced and elected again since then
     * @return its index, once it is committed; fails if this node does not lead, or if the outcome is unknown. The listener gets
     *     every committed entry, even if this stage failed. Completes on a thread of the log, which must not be blocked
     */
    CompletionStage<Long> append(long term, byte[] entry);

    /**
     * Gives up the leadership of the metadata log. If a voter has responded recently, leadership is transferred to it
     * at once. Otherwise this node steps down, and the others elect a leader after their timeout. Fails if this node
     * does not lead, or could not step down in time.
     */
    CompletionStage<Void> resign();

    /**
     * Starts an election without waiting for the election timeout, if this node is a voter and still follows that
     * leader. Call this when a majority of the voters misses the leader. Thread-safe and non-blocking.
     */
    void replaceLeader(int nodeId);

    /**
     * Reports that a voter has just responded to a ping in this node's term. A leader then keeps its role while that voter
     * waits for its disk. Thread-safe and non-blocking.
     */
    default void voterResponds(int nodeId) {}

    /**
     * Returns this node's current term. Cheaper than {@link #describe}. Once {@link #start} has returned, it is at least the
     * term of this node's last vote, also after a restart. Leases depend on that.
     */
    default long term() {
        return describe().term();
    }

    /** Returns the ids of the voters in ascending order. Cheaper than {@link #describe}. */
    default List<Integer> voterIds() {
        return describe().voterIds();
    }

    /** Returns this node's view of the voters and observers. Thread-safe and non-blocking. */
    QuorumView describe();

    /**
     * Adds a node to the quorum: as a voter while there are fewer than {@code maxVoters}, otherwise as an observer. A
     * member with the same node id and another directory has lost its disk, and is replaced. Completes at once if the
     * node is already a member.
     *
     * <p>Fails if this node does not lead, if another membership change is running, or if no majority of the old or of
     * the new voters responds. The caller then retries.
     */
    CompletionStage<Void> admit(int nodeId, String directoryId, String address, int maxVoters);

    /**
     * Removes a node other than the leader from the quorum. If fewer than {@code maxVoters} voters remain, a recently
     * heard observer is promoted. Completes at once if the node is not a member. Fails as {@link #admit} does.
     */
    CompletionStage<Void> expel(int nodeId, int maxVoters);

    /**
     * Promotes an observer to a voter, or demotes a voter other than the leader. Completes at once if the node already
     * has that role, or is not a member. Fails as {@link #admit} does.
     */
    CompletionStage<Void> setVote(int nodeId, boolean votes);

    /** Stops. The listener gets no further calls. Blocks until the files are closed. */
    @Override
    void close();

    /**
     * Receives the content of the log. Called on threads of the log, which must not be blocked; one call at a time, except for
     * {@link #snapshot}.
     */
    interface Listener {

        /** The log starts with this snapshot, which replaces all earlier entries. */
        void onRestored(LogPosition position, byte[] snapshot);

        /** Called for each committed entry, in order and without gaps, once after each start of the log. */
        void onCommitted(LogPosition position, byte[] entry);

        /**
         * Called when the leader changes.
         *
         * @param leaderId its node id, or -1 if none is known. If this node has become the leader, the call comes only
         *     after all entries of earlier terms were delivered
         */
        void onLeadership(long term, int leaderId);

        /** Called when the log has failed permanently. The node must stop. */
        void onFailed(Throwable cause);

        /**
         * Returns a snapshot of all applied entries, from which the log starts next time. Called on any thread at any
         * time.
         */
        Snapshot snapshot();
    }

    /**
     * The state after applying the entries up to and including {@code position}.
     *
     * @param position {@link LogPosition#START} if nothing was applied yet; {@code bytes} is then ignored
     */
    record Snapshot(LogPosition position, byte[] bytes) {}
}
