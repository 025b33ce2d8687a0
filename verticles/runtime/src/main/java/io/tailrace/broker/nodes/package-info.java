// SPDX-License-Identifier: Apache-2.0
/**
 * Requests from one node to another, for a client or for the node itself. {@link io.tailrace.broker.nodes.NodeChannel}
 * sends them. Requests to services outside the cluster follow {@link io.tailrace.broker.nodes.JvmProxy}.
 */
@NullMarked
package io.tailrace.broker.nodes;

import org.jspecify.annotations.NullMarked;
