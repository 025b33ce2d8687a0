// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

/** The node currently lacks the memory to parse a frame. The frame is not at fault, and may be parsed again later. */
public final class HeapBudgetException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** Creates the exception without a stack trace, because a node that is short of memory throws it often. */
    public HeapBudgetException() {
        super("no memory for this request now", null, false, false);
    }
}
