// SPDX-License-Identifier: Apache-2.0
/**
 * The gateway's access to the partitions and coordinators of other nodes. Start reading at {@link io.tailrace.broker.gateway.ClusterLogs};
 * {@link io.tailrace.broker.nodes.NodeCall} has the messages.
 */
@NullMarked
package io.tailrace.broker.gateway;

import org.jspecify.annotations.NullMarked;
