// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

/**
 * What a listener needs from the rest of the node.
 *
 * @param memory bounds of what requests and answers take; one for all listeners of a node
 * @param counts open connections; one for all listeners of a node
 * @param descriptors those that connections must leave
 * @param admission asked for each new connection after the counts: connection rates, deny lists
 */
public record ListenerPorts(
        NodeMemory memory,
        ConnectionCounts counts,
        DescriptorReserve descriptors,
        ConnectionAdmission admission,
        ConnectionAuthenticator.Factory authenticators,
        RequestThrottle throttle,
        ListenerMetrics metrics) {

    /** No authentication, no quotas, no metrics. */
    public static ListenerPorts plain(RequestBudget frames) {
        return plain(frames, ListenerMetrics.none());
    }

    /** No authentication, no quotas. */
    public static ListenerPorts plain(RequestBudget frames, ListenerMetrics metrics) {
        return new ListenerPorts(
                NodeMemory.ofThisProcess(frames),
                new ConnectionCounts(),
                DescriptorReserve.ofThisProcess(),
                ConnectionAdmission.open(),
                ConnectionAuthenticator.Factory.anonymous(),
                RequestThrottle.none(),
                metrics);
    }

    /** The same with quotas. */
    public ListenerPorts with(RequestThrottle other) {
        return new ListenerPorts(memory, counts, descriptors, admission, authenticators, other, metrics);
    }

    /** The same for a listener at which connections come no faster than allowed. */
    public ListenerPorts with(ConnectionAdmission other) {
        return new ListenerPorts(memory, counts, descriptors, other, authenticators, throttle, metrics);
    }

    /** A copy with another authenticator. */
    public ListenerPorts with(ConnectionAuthenticator.Factory others) {
        return new ListenerPorts(memory, counts, descriptors, admission, others, throttle, metrics);
    }

    /** The same where connections must leave other descriptors. */
    ListenerPorts with(DescriptorReserve other) {
        return new ListenerPorts(memory, counts, other, admission, authenticators, throttle, metrics);
    }
}
