// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.ClusterProcesses.Place;
import java.util.List;

/** Where a cluster runs, and the parts of it that can be broken from outside the processes. Nodes are numbered from 1. */
interface Site extends AutoCloseable {

    /** In place of a node: the machine that the clients are on. */
    int CLIENTS = 0;

    List<Place> places();

    /** Packets from one to the other are lost from now on, silently; the other direction is another matter. */
    void cut(int from, int to);

    /** Limits the bytes a second that reach a node. */
    void throttle(int node, int bytesPerSecond);

    /** Restores all links that were cut or throttled. */
    void healWires();

    /** Leaves no room on a node's disk. */
    void fill(int node);

    /** Gives the room back. */
    void empty(int node);

    /** Nothing that a node writes or syncs gets done until {@link #thaw}. */
    void freeze(int node);

    void thaw(int node);

    /** Discards the unsynced data on a node's disk; the node must be dead. The disk is usable again afterwards. */
    void cutPower(int node);

    @Override
    void close();
}
