// SPDX-License-Identifier: Apache-2.0
/**
 * Failure detection and leases. Each node pings the voters of the metadata log. A voter grants it a short lease with
 * each response, and reports it as missing when that lease has expired. A node needs a majority of grants, and the
 * controller a majority of reports, so no node is replaced while it holds its lease.
 *
 * <p>Start reading at {@link io.tailrace.cluster.liveness.LeaseHolder}.
 */
@NullMarked
package io.tailrace.cluster.liveness;

import org.jspecify.annotations.NullMarked;
