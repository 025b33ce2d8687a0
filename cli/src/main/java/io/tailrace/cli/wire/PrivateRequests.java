// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import io.tailrace.protocol.admin.AdminEnvelope;
import io.tailrace.protocol.admin.PrivateRequest;
import java.util.function.BinaryOperator;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends a {@link PrivateRequest}, and returns its result. Each method throws a {@link CommandException} that has the node's
 * {@linkplain CommandException#error error}. Its parameter {@code what} names the subject in that message, such as "topic orders", or is empty.
 */
public final class PrivateRequests {

    private PrivateRequests() {}

    /** Asks any node. During an upgrade, that is one that knows the request. */
    public static <R> R any(Cluster cluster, String what, PrivateRequest<R> request) {
        try {
            return bootstrap(cluster, what, request);
        } catch (CommandException failure) {
            if (failure.error() != Errors.UNSUPPORTED_VERSION) {
                throw failure;
            }
            for (int node : cluster.nodes()) {
                try {
                    return node(cluster, node, what, request);
                } catch (CommandException other) {
                    if (other.error() != Errors.UNSUPPORTED_VERSION) {
                        throw other;
                    }
                }
            }
            throw failure;
        }
    }

    /** Asks the first broker that responds. */
    public static <R> R bootstrap(Cluster cluster, String what, PrivateRequest<R> request) {
        return exchange(what, request, cluster::any);
    }

    public static <R> R node(Cluster cluster, int node, String what, PrivateRequest<R> request) {
        return exchange(what, request, (message, empty) -> cluster.node(node, message, empty));
    }

    private static <R> R exchange(String what, PrivateRequest<R> request, BinaryOperator<ApiMessage> send) {
        ApiMessage response = new DescribeConfigsResponseData();
        try {
            response = send.apply(AdminEnvelope.wrap(request), response);
        } catch (CommandException failure) {
            // Kafka before 2.8 has no tagged fields. The empty response then means that it does not know the request.
            if (!(failure.getCause() instanceof UnsupportedVersionException)) {
                throw failure;
            }
        }
        try {
            return AdminEnvelope.read(request, response);
        } catch (ApiException refusal) {
            throw CommandException.refused(what, refusal);
        }
    }
}
