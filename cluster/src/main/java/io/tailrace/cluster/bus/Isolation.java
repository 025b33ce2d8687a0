// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

/** The offset up to which a reader may read. */
public enum Isolation {
    /** Up to the end of the log, for followers. */
    LOG_END,
    /** Up to the high watermark. */
    READ_UNCOMMITTED,
    /** Up to the last stable offset. The result lists the aborted transactions. */
    READ_COMMITTED
}
