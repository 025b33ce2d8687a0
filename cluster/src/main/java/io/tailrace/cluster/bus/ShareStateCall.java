// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.share.ShareStateRequest;

/**
 * A request to the coordinator that keeps the state of a share group; answered with a
 * {@link io.tailrace.cluster.share.ShareStateAnswer}.
 *
 * @param partition of {@code __share_group_state}
 */
public record ShareStateCall(int partition, ShareStateRequest request) {}
