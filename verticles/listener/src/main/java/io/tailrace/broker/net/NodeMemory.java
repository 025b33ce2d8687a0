// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

/**
 * The limits on memory that clients can make a node use. All listeners of a node share them.
 *
 * @param frames the direct memory for request frames ({@code queued.max.request.bytes})
 * @param heap the heap for parsed requests, and for their responses until they are encoded
 * @param responses the direct memory for responses that clients have not read
 */
public record NodeMemory(RequestBudget frames, RequestBudget heap, ResponseMemory responses) {

    /** Clients get a quarter of the heap. The rest is for the node's state and for uncollected garbage. */
    private static final int HEAP_SHARE = 4;

    /** The minimum that fits one large request. */
    private static final long MIN_HEAP_BYTES = 16L << 20;

    /** Returns limits that fit the heap and the direct memory of this process. */
    public static NodeMemory ofThisProcess(RequestBudget frames) {
        long heapBytes = Math.max(MIN_HEAP_BYTES, Runtime.getRuntime().maxMemory() / HEAP_SHARE);
        return new NodeMemory(frames, new RequestBudget(heapBytes), ResponseMemory.ofThisProcess());
    }
}
