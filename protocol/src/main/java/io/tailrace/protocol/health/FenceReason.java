// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.health;

/**
 * Why a node is fenced, from the vaguest reason to the most precise. The metadata has no reason, and only nodes that had
 * a connection to the fenced one have evidence. So of several messages about one fence, the most precise counts.
 */
public enum FenceReason {
    UNKNOWN("the controller has lost contact with it"),
    SILENT("it is silent: it hangs, is cut off, or its machine is down"),
    HUNG_DISK("its disk does not respond"),
    ENDED("its process has ended");

    private final String clause;

    FenceReason(String clause) {
        this.clause = clause;
    }

    /** Returns the words that end a message, after "because". */
    public String clause() {
        return clause;
    }

    static boolean isMorePrecise(String message, String other) {
        return precision(message) > precision(other);
    }

    private static int precision(String message) {
        for (FenceReason reason : values()) {
            if (message.endsWith(reason.clause)) {
                return reason.ordinal();
            }
        }
        return -1;
    }
}
