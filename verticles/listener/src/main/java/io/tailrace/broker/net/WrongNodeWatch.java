// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.broker.request.RequestContext;
import java.util.List;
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
 */
final class WrongNodeWatch implements RequestThrottle {

    /** A client that names this node also gets these errors while leaders move, but then goes elsewhere. */
    private static final int MAX_ERRORS_IF_NAMED = 5;

    private final ConnectionServices services;
    private final boolean namesNode;
    private int errors;
    private boolean done;

    WrongNodeWatch(ConnectionServices services, boolean namesNode) {
        this.services = services;
        this.namesNode = namesNode;
    }

    @Override
    public int throttleMs(RequestContext context, ApiKeys api, ApiMessage response, Work work) {
        if (!done) {
            check(context, errorCodes(response).map(Errors::forCode).toList());
        }
        return services.deps().throttle().throttleMs(context, api, response, work);
    }

    private void check(RequestContext context, List<Errors> codes) {
        boolean isMisdirected = codes.contains(Errors.NOT_LEADER_OR_FOLLOWER) || codes.contains(Errors.NOT_COORDINATOR);
        if (codes.contains(Errors.NONE)) {
            done = true;
        } else if (codes.contains(Errors.REBOOTSTRAP_REQUIRED)
                || isMisdirected && (!namesNode || ++errors >= MAX_ERRORS_IF_NAMED)) {
            done = true;
            services.advise(
                    context.remote(),
                    (namesNode ? "it names this node" : "it names no node") + ", but its requests are for another. The"
                            + " client must send each node's own host name in TLS (SNI), not none or a fixed one, or"
                            + " shared.listeners must name nodes by port. The load balancer must pass TLS and the port on"
                            + " unchanged");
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
