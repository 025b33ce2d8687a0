// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.tailrace.broker.bus.Bus;
import io.tailrace.cluster.access.Caller;
import io.tailrace.cluster.bus.ApiCall;
import io.tailrace.protocol.admin.AdminEnvelope;
import io.tailrace.protocol.admin.PrivateRequest;
import io.vertx.core.Future;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the Kafka APIs of any node of the cluster. Thread-safe; futures complete on the caller's context. */
public final class NodeApis {

    private static final Logger LOG = LoggerFactory.getLogger(NodeApis.class);

    /** Exceeds the longest wait of any API that is called this way. */
    private static final long TIMEOUT_MS = 40_000;

    /** The principal of requests that nodes send to each other on their own behalf. */
    public static final KafkaPrincipal NODE = new KafkaPrincipal(Caller.NODE_TYPE, "tailrace");

    private final int nodeId;
    private final Bus bus;
    private final NodeCalls calls;

    public NodeApis(int nodeId, Bus bus, NodeCalls calls) {
        this.nodeId = nodeId;
        this.bus = bus;
        this.calls = calls;
    }

    /** Sends a request on this node's own behalf. Fails if there is no response. */
    public Future<ApiMessage> ask(int node, short version, ApiMessage request) {
        return ask(node, NODE, "", version, request);
    }

    /** Sends a request on this node's own behalf. Fails with an {@link ApiException} if the other node refuses it. */
    public <R> Future<R> ask(int node, PrivateRequest<R> request) {
        return ask(node, AdminEnvelope.VERSION, AdminEnvelope.wrap(request))
                .map(response -> AdminEnvelope.read(request, response));
    }

    /** Sends a request on behalf of a client without a client id. Fails if there is no response. */
    public Future<ApiMessage> ask(int node, KafkaPrincipal principal, String host, short version, ApiMessage request) {
        return ask(node, principal, host, "", version, request);
    }

    /**
     * Sends a request on behalf of a user. Fails if there is no response.
     *
     * @param host the user's address, or empty
     * @param clientId the user's {@code client.id}, or empty
     */
    public Future<ApiMessage> ask(
            int node, KafkaPrincipal principal, String host, String clientId, short version, ApiMessage request) {
        if (node == nodeId) {
            return bus.askApi(new ApiCall(principal, host, clientId, version, request));
        }
        NodeCall.AskApi call = NodeCall.AskApi.of(
                Caller.of(principal),
                host,
                clientId,
                request.apiKey(),
                version,
                NodeCallVerticle.bytes(request, version));
        return calls.ask(node, call, TIMEOUT_MS)
                .compose(answer -> answer instanceof NodeCall.Answered it
                        ? Future.succeededFuture(response(request.apiKey(), version, it))
                        : Future.failedFuture(
                                NodeRequestException.abandoned("node " + node + " failed to respond: " + answer)))
                .onFailure(lost -> LOG.debug("node={} apiKey={}: no answer", node, request.apiKey(), lost));
    }

    private static ApiMessage response(short apiKey, short version, NodeCall.Answered answer) {
        ApiMessage response = ApiMessageType.fromApiKey(apiKey).newResponse();
        response.read(new ByteBufferAccessor(answer.response()), version);
        return response;
    }
}
