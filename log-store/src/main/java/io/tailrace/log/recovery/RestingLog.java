// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import io.tailrace.log.epoch.LeaderEpochs;
import io.tailrace.log.producer.ProducerSnapshot;
import java.util.List;

/**
 * What stays in memory of an unloaded log, because its files may not have it.
 *
 * @param epochs the history of its leader epochs
 * @param producers the content of a {@link ProducerSnapshot} at the end of the log
 * @param heardMs when each of them wrote last
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RestingLog(LeaderEpochs epochs, byte[] producers, long[] heardMs) {

    private static final byte[] NO_PRODUCERS =
            ProducerSnapshot.encode(List.of()).array();

    private static final long[] NEVER = {};

    /** Of a log that was just created. */
    public static RestingLog empty() {
        return new RestingLog(new LeaderEpochs(), NO_PRODUCERS, NEVER);
    }
}
