// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.Read;
import org.apache.kafka.common.protocol.Errors;

/** The outcome of a fetch for one partition, as far as it is known before records are read. */
sealed interface ReadVerdict {

    /** An error, which is returned without waiting. */
    record Refused(Errors error) implements ReadVerdict {}

    /** The consumer is sent to another replica, without waiting. */
    record Redirected(int nodeId) implements ReadVerdict {}

    /** The reader's log has diverged from this one (KIP-595). This is returned without waiting. */
    record Diverged(Read.Divergence from) implements ReadVerdict {}

    /**
     * The fetch is valid. It returns records, or none if the reader is at the end of the log. The constants say where
     * the records come from.
     */
    enum Served implements ReadVerdict {
        FROM_THE_LOG,
        /**
         * The records must be downloaded from the remote store, because the offset lies below the start of the local
         * log.
         */
        FROM_THE_STORE,
        /** The partition was never written, and has no log. */
        WITHOUT_A_LOG
    }
}
