// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.kafka;

import io.tailrace.gateway.access.Visitor;
import io.tailrace.protocol.admin.AdminEnvelope;
import io.tailrace.protocol.admin.PrivateRequest;
import io.vertx.core.Future;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Lets the gateway call the same Kafka API handlers that serve Kafka clients. The broker implements it. */
@FunctionalInterface
public interface KafkaApis {

    /**
     * Sends a request with a client's permissions. Completes on the caller's context, and fails if there is no response.
     *
     * @param version the API version
     */
    Future<ApiMessage> ask(Visitor visitor, short version, ApiMessage request);

    /** Like {@link #ask(Visitor, short, ApiMessage)}, but sends the request to the given node. */
    default Future<ApiMessage> askNode(int node, Visitor visitor, short version, ApiMessage request) {
        return ask(visitor, version, request);
    }

    /** Sends one of Tailrace's own requests to this node. Fails with an {@link AdminException} if it is refused. */
    default <R> Future<R> ask(Visitor visitor, PrivateRequest<R> request) {
        return result(request, ask(visitor, AdminEnvelope.VERSION, AdminEnvelope.wrap(request)));
    }

    /** Like {@link #ask(Visitor, PrivateRequest)}, but sends the request to the given node. */
    default <R> Future<R> askNode(int node, Visitor visitor, PrivateRequest<R> request) {
        return result(request, askNode(node, visitor, AdminEnvelope.VERSION, AdminEnvelope.wrap(request)));
    }

    private static <R> Future<R> result(PrivateRequest<R> request, Future<ApiMessage> asked) {
        return asked.map(response -> {
            try {
                return AdminEnvelope.read(request, response);
            } catch (ApiException refused) {
                throw new AdminException(Errors.forException(refused), refused.getMessage());
            }
        });
    }

    /** Like {@link #ask(Visitor, short, ApiMessage)}, with a typed response. */
    default <R extends ApiMessage> Future<R> ask(Visitor visitor, int version, ApiMessage request, Class<R> response) {
        return ask(visitor, (short) version, request).map(response::cast);
    }
}
