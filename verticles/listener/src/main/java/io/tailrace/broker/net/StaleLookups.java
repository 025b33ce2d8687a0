// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.broker.request.NodeState;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Decides when a {@linkplain NodeState#STALE stale} node disconnects a client that asks for leaders, coordinators or a producer id. */
final class StaleLookups {

    /** A command gets all it needs with this many requests. A client that was misdirected sends more. */
    private static final int MAX_ANSWERED = 3;

    private int count;

    /** Returns true if the connection should close instead of getting a response to this request. */
    boolean isExceededBy(ApiKeys api, ApiRegistry apis) {
        if (api != ApiKeys.METADATA && api != ApiKeys.FIND_COORDINATOR) {
            return false;
        }
        count = apis.nodeState() == NodeState.SERVING ? 0 : count + 1;
        return count > MAX_ANSWERED;
    }

    /**
     * Returns true if the connection should close instead of getting this response. A producer that gets no id asks the
     * same node again for as long as it is connected, although any other node could give it one.
     */
    static boolean isDeadEnd(ApiMessage response, ApiRegistry apis) {
        return response instanceof InitProducerIdResponseData it
                && it.errorCode() == Errors.COORDINATOR_LOAD_IN_PROGRESS.code()
                && apis.nodeState() != NodeState.SERVING;
    }
}
