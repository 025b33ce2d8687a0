// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.broker.request.RequestContext;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Notices that a client of a shared address has reached another node than it meant, and logs the remedy. It wraps the
 * throttle of one connection, which sees every response, and stops looking after the first success.
 *
 * <p>A correct client gets the same errors while leaders move, but goes elsewhere after it has refreshed its metadata. So
 * only errors that outlast several refreshes count. A client with a fixed name refreshes at this node, on any of its
 * connections. One without a name may refresh at any node, so its refreshes are assumed.
 */
final class WrongNodeWatch implements RequestThrottle {

    private static final int MIN_REFRESHES = 3;

    /** This node may learn later than the client that it is the leader, and refreshes do not help until then. */
    private static final long MIN_DURATION_MS = 5_000;

    private final ConnectionServices services;
    private final Refreshes refreshes;
    private final boolean namesNode;
    private int errors;
    private long firstErrorMs;
    private int refreshesAtLastError;
    private boolean done;

    WrongNodeWatch(ConnectionServices services, Refreshes refreshes, boolean namesNode) {
        this.services = services;
        this.refreshes = refreshes;
        this.namesNode = namesNode;
    }

    @Override
    public int throttleMs(RequestContext context, ApiKeys api, ApiMessage response, Work work) {
        if (api == ApiKeys.METADATA || api == ApiKeys.FIND_COORDINATOR) {
            refreshes.add(context);
        } else if (!done) {
            check(context, errorCodes(response).map(Errors::forCode).toList());
        }
        return services.deps().throttle().throttleMs(context, api, response, work);
    }

    private void check(RequestContext context, List<Errors> codes) {
        boolean isMisdirected = codes.contains(Errors.NOT_LEADER_OR_FOLLOWER) || codes.contains(Errors.NOT_COORDINATOR);
        if (codes.contains(Errors.NONE)) {
            done = true;
        } else if (codes.contains(Errors.REBOOTSTRAP_REQUIRED) || isMisdirected && staysWrong(context)) {
            done = true;
            services.advise(
                    context.remote(),
                    (namesNode ? "it names this node" : "it names no node") + ", but its requests are for another. The"
                            + " client must send each node's own host name in TLS (SNI), not none or a fixed one, or"
                            + " shared.listeners must name nodes by port. The load balancer must pass TLS and the port on"
                            + " unchanged");
        }
    }

    /** Counts the first error and each that follows a refresh. Returns true if stale metadata no longer explains them. */
    private boolean staysWrong(RequestContext context) {
        int count = refreshes.count(context);
        if (errors == 0) {
            firstErrorMs = context.receivedMs();
        } else if (namesNode && count == refreshesAtLastError) {
            return false;
        }
        refreshesAtLastError = count;
        return ++errors > MIN_REFRESHES && context.receivedMs() - firstErrorMs >= MIN_DURATION_MS;
    }

    /**
     * Counts the lookups of leaders and coordinators by client address and client id, for all event loops of a listener.
     * The table has a fixed size, so clients may share a counter.
     */
    static final class Refreshes {

        private final AtomicIntegerArray counts = new AtomicIntegerArray(4096);

        void add(RequestContext context) {
            counts.incrementAndGet(slot(context));
        }

        int count(RequestContext context) {
            return counts.get(slot(context));
        }

        private int slot(RequestContext context) {
            return Math.floorMod(Objects.hash(context.remote().getAddress(), context.clientId()), counts.length());
        }
    }

    /** Returns the error codes of the responses that a client first gets from a leader or a coordinator. */
    private static Stream<Short> errorCodes(ApiMessage response) {
        return switch (response) {
            case ApiVersionsResponseData it -> Stream.of(it.errorCode()).filter(code -> code != 0);
            case InitProducerIdResponseData it -> Stream.of(it.errorCode()).filter(code -> code != 0);
            case JoinGroupResponseData it -> Stream.of(it.errorCode());
            case ConsumerGroupHeartbeatResponseData it -> Stream.of(it.errorCode());
            case ProduceResponseData it ->
                it.responses().stream()
                        .flatMap(topic -> topic.partitionResponses().stream())
                        .map(partition -> partition.errorCode());
            case FetchResponseData it ->
                it.responses().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .map(partition -> partition.errorCode());
            case ListOffsetsResponseData it ->
                it.topics().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .map(partition -> partition.errorCode());
            default -> Stream.empty();
        };
    }
}
