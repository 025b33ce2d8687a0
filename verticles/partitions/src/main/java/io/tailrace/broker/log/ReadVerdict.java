// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.cluster.bus.Read;
import org.apache.kafka.common.protocol.Errors;

/** What a fetch gets from one partition, as far as it is known without a look at the records. */
sealed interface ReadVerdict {

    /** An error; the reader hears of it at once. */
    record Refused(Errors error) implements ReadVerdict {}

    /** The reader's log has records that this one has not (KIP-595); the reader hears of it at once. */
    record Diverged(Read.Divergence from) implements ReadVerdict {}

    /** Records, or nothing if the reader has all there is. */
    enum Served implements ReadVerdict {
        FROM_THE_LOG,
        /** The offset lies below the local log of a tiered partition. */
        FROM_THE_STORE,
        /** The partition was never written, and has no log. */
        WITHOUT_A_LOG
    }
}
