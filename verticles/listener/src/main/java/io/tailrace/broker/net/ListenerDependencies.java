// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;

/**
 * The dependencies of a listener.
 *
 * @param memory the memory limits for requests and responses, shared by all listeners of the node
 * @param counts the open connections of all listeners of the node
 * @param descriptors the file descriptors that connections must leave free
 * @param admission applies connection rate limits, after the count limits
 */
public record ListenerDependencies(
        NodeMemory memory,
        ConnectionCounts counts,
        DescriptorReserve descriptors,
        ConnectionAdmission admission,
        ConnectionAuthenticator.Factory authenticators,
        RequestThrottle throttle,
        ListenerMetrics metrics) {

    /** Returns dependencies without authentication, quotas and metrics. */
    public static ListenerDependencies plain(RequestBudget frames) {
        return plain(frames, ListenerMetrics.none());
    }

    /** Returns dependencies without authentication and quotas. */
    public static ListenerDependencies plain(RequestBudget frames, ListenerMetrics metrics) {
        return plain(new MemoryPlan(MemoryPlan.DEFAULT_HEAP_BYTES), frames, metrics);
    }

    /** Returns the dependencies of a node, without authentication and quotas. */
    public static ListenerDependencies plain(MemoryPlan plan, RequestBudget frames, ListenerMetrics metrics) {
        return new ListenerDependencies(
                NodeMemory.of(plan, frames),
                new ConnectionCounts(plan.account(MemoryUse.KAFKA_CONNECTIONS)),
                DescriptorReserve.ofThisProcess(),
                ConnectionAdmission.open(),
                ConnectionAuthenticator.Factory.anonymous(),
                RequestThrottle.none(),
                metrics);
    }

    /** Returns a copy with other request quotas. */
    public ListenerDependencies with(RequestThrottle other) {
        return new ListenerDependencies(memory, counts, descriptors, admission, authenticators, other, metrics);
    }

    /** Returns a copy with another connection admission. */
    public ListenerDependencies with(ConnectionAdmission other) {
        return new ListenerDependencies(memory, counts, descriptors, other, authenticators, throttle, metrics);
    }

    /** A copy with another authenticator. */
    public ListenerDependencies with(ConnectionAuthenticator.Factory others) {
        return new ListenerDependencies(memory, counts, descriptors, admission, others, throttle, metrics);
    }

    /** Returns a copy with another reserve of file descriptors. */
    ListenerDependencies with(DescriptorReserve other) {
        return new ListenerDependencies(memory, counts, other, admission, authenticators, throttle, metrics);
    }
}
