// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;

/**
 * The limits on memory that clients can make a node use. All listeners of a node share them.
 *
 * @param frames the direct memory for request frames ({@code queued.max.request.bytes})
 * @param heap the heap for parsed requests, and for their responses until they are encoded
 * @param responses the direct memory for responses that clients have not read
 */
public record NodeMemory(RequestBudget frames, RequestBudget heap, ResponseMemory responses) {

    static NodeMemory of(MemoryPlan plan, RequestBudget frames) {
        return new NodeMemory(
                frames, new RequestBudget(plan.account(MemoryUse.KAFKA_REQUESTS)), ResponseMemory.ofThisProcess());
    }
}
