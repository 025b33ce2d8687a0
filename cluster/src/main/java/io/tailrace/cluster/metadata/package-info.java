// SPDX-License-Identifier: Apache-2.0
/**
 * The metadata of a cluster: the immutable {@link io.tailrace.cluster.metadata.ClusterImage}, the records that change
 * it, and the requests and replies of the controller.
 *
 * <p>Any thread may read an image. The package {@code cluster.controller} decides which records are written.
 */
@NullMarked
package io.tailrace.cluster.metadata;

import org.jspecify.annotations.NullMarked;
