// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.vertx.core.Future;

/** A scripted client that checks its own results. */
interface CheckingClient {

    /** Runs while the workload does. */
    Future<?> run();

    /** Checks all that was acknowledged, after the faults. It completes only when the cluster has served all of it. */
    Future<?> verify();
}
