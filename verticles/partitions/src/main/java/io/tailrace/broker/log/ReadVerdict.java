// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.cluster.bus.Read;
import org.apache.kafka.common.protocol.Errors;

/** The outcome of a fetch for one partition, as far as it is known before records are read. */
sealed interface ReadVerdict {

    /** An error, which is returned without waiting. */
    record Refused(Errors error) implements ReadVerdict {}

    /** The reader's log has diverged from this one (KIP-595). This is returned without waiting. */
    record Diverged(Read.Divergence from) implements ReadVerdict {}

    /** Records, or none if the reader is at the end. */
    enum Served implements ReadVerdict {
        FROM_THE_LOG,
        /** The offset lies below the local log of a tiered partition. */
        FROM_THE_STORE,
        /** The partition was never written, and has no log. */
        WITHOUT_A_LOG
    }
}
