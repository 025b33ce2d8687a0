// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

/** The ways in which a consumer can acknowledge a record that it holds. */
public enum AcknowledgeType {
    /** There is no record at this offset. */
    GAP,
    ACCEPT,
    /** The record is to be delivered again. */
    RELEASE,
    /** The record is not to be delivered again. */
    REJECT,
    /** The consumer needs more time to process the record, so its lock is extended. */
    RENEW;

    private static final AcknowledgeType[] BY_CODE = values();

    static boolean isKnown(byte code) {
        return code >= 0 && code < BY_CODE.length;
    }

    static AcknowledgeType of(byte code) {
        return BY_CODE[code];
    }
}
