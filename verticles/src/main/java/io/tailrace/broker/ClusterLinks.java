// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.controller.MetaProperties;
import io.tailrace.broker.controller.PingLinks;
import io.tailrace.broker.replication.ReplicaTransport;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.tiering.TieringSettings;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.cluster.store.StoreEngine;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/** Connects a {@link NodeCore} to the other nodes. A broker uses Ratis and sockets for this, and the simulation does not. */
public interface ClusterLinks {

    /** Creates this node's replica of the metadata log, without starting it. */
    MetadataLog metadataLog(MetaProperties directory);

    /** Returns the directory id under which the metadata log knows this node. A change of {@code log.dirs} keeps it. */
    default String voterId(MetaProperties directory) {
        return directory.directoryId();
    }

    ReplicaTransport replicaTransport(Vertx vertx);

    /** Opens a connection to the store of tiered topics. */
    default ObjectStore remoteStore(Vertx vertx, TieringSettings rules) {
        return rules.address().open(vertx, rules.timeoutMs(), rules.spool());
    }

    /** Returns the engine of the sorted stores. The simulation replaces it, because RocksDB has its own files and threads. */
    default StoreEngine storeEngine(StoreEngine onDisk) {
        return onDisk;
    }

    /** Creates the thread and the connections for pings. */
    PingLinks pingLinks(Vertx vertx);

    /** Returns the context on which the event bus receives from other nodes; empty for a single node. */
    Optional<Context> bus();

    /** @param listener receives the id of each node whose process is known to have ended */
    void onEnded(IntConsumer listener);

    /**
     * Joins the metadata log, and admits other nodes from now on.
     *
     * @param inTouch returns true while the controller accepts the heartbeats of this node
     * @param removed runs if this node is removed from the metadata log after it has joined
     */
    void takePart(MetaProperties directory, MetadataLog log, BooleanSupplier inTouch, Runnable removed);

    /** Stops admitting other nodes. */
    void leave();
}
