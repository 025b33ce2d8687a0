// SPDX-License-Identifier: Apache-2.0
/**
 * The TCP port for the metadata log, separate from the event bus. A peer without the cluster's secret gets no further than its
 * first frame. Start reading at {@link io.tailrace.broker.peer.PeerVerticle}, then
 * {@link io.tailrace.broker.peer.ClusterFormation}.
 */
@NullMarked
package io.tailrace.broker.peer;

import org.jspecify.annotations.NullMarked;
