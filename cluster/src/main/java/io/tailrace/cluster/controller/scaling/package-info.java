// SPDX-License-Identifier: Apache-2.0
/**
 * The part of the controller that moves replicas, partition leaders and metadata quorum voters when nodes join or
 * leave. Start reading at {@link io.tailrace.cluster.controller.scaling.ReplicaMoves}.
 */
@NullMarked
package io.tailrace.cluster.controller.scaling;

import org.jspecify.annotations.NullMarked;
