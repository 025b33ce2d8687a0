// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.broker.request.NodeState;
import org.apache.kafka.common.protocol.ApiKeys;

/** Counts how often one connection has asked a {@linkplain NodeState#STALE stale} node for leaders or coordinators. */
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
}
