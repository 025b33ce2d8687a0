// SPDX-License-Identifier: Apache-2.0
/**
 * Replication between nodes. {@link io.tailrace.broker.replication.ReplicaFetcherVerticle} fetches from the leaders of
 * the partitions that this node follows, and {@link io.tailrace.broker.replication.ReplicaServerVerticle} serves its
 * followers. The state machines on the log shards decide what is copied and committed.
 * {@link io.tailrace.broker.replication.ReplicaTransport} carries the messages.
 *
 * <p>Each object is confined to one context, unless it says otherwise.
 */
@NullMarked
package io.tailrace.broker.replication;

import org.jspecify.annotations.NullMarked;
