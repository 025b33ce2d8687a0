// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.broker.request.NodeState;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.CreateDelegationTokenResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.RenewDelegationTokenResponseData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Decides when a {@linkplain NodeState#STALE stale} node disconnects a client whose request any node could answer. */
final class StaleLookups {

    /** A command gets all it needs with this many requests of a kind. A client that was misdirected, or polls, sends more. */
    private static final int MAX_ANSWERED = 3;

    private int routingCount;
    private int descriptionCount;

    /** Returns true if the connection should close instead of getting a response to this request. */
    boolean isExceededBy(ApiKeys api, ApiMessage request, ApiRegistry apis) {
        if (api == ApiKeys.METADATA || api == ApiKeys.FIND_COORDINATOR) {
            routingCount = apis.nodeState().sendsClientsAway() ? routingCount + 1 : 0;
            return routingCount > MAX_ANSWERED;
        }
        if (describesMetadata(api, request)) {
            descriptionCount = apis.nodeState().sendsClientsAway() ? descriptionCount + 1 : 0;
            return descriptionCount > MAX_ANSWERED;
        }
        return false;
    }

    /** A node's own settings, logs and status are left out, because an operator needs them to find the fault. */
    private static boolean describesMetadata(ApiKeys api, ApiMessage request) {
        return switch (api) {
            case DESCRIBE_CLUSTER,
                    DESCRIBE_TOPIC_PARTITIONS,
                    DESCRIBE_ACLS,
                    DESCRIBE_CLIENT_QUOTAS,
                    DESCRIBE_USER_SCRAM_CREDENTIALS,
                    DESCRIBE_DELEGATION_TOKEN,
                    LIST_CONFIG_RESOURCES -> true;
            case DESCRIBE_CONFIGS ->
                ((DescribeConfigsRequestData) request)
                        .resources().stream()
                                .anyMatch(it -> it.resourceType() == ConfigResource.Type.TOPIC.id()
                                        || it.resourceType() == ConfigResource.Type.GROUP.id());
            default -> false;
        };
    }

    /**
     * Returns true if the connection should close instead of getting this response. A producer that gets no id asks the
     * same node again for as long as it is connected, although any other node could give it one.
     */
    static boolean isDeadEnd(ApiMessage response, ApiRegistry apis) {
        if (response instanceof InitProducerIdResponseData it) {
            return it.errorCode() == Errors.COORDINATOR_LOAD_IN_PROGRESS.code()
                    && apis.nodeState() != NodeState.SERVING;
        }
        return unretriedError(response) == Errors.NOT_CONTROLLER.code()
                && apis.nodeState().sendsClientsAway();
    }

    /** Returns the error of a request that Kafka's admin client repeats after a disconnect, but not after NOT_CONTROLLER. */
    private static short unretriedError(ApiMessage response) {
        return switch (response) {
            case AlterClientQuotasResponseData it
            when !it.entries().isEmpty() -> it.entries().getFirst().errorCode();
            case CreateDelegationTokenResponseData it -> it.errorCode();
            case RenewDelegationTokenResponseData it -> it.errorCode();
            case ExpireDelegationTokenResponseData it -> it.errorCode();
            case UnregisterBrokerResponseData it -> it.errorCode();
            default -> Errors.NONE.code();
        };
    }
}
