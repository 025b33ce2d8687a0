// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import io.tailrace.log.epoch.LeaderEpochs;
import io.tailrace.log.producer.CorruptSnapshotException;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.producer.ProducerSnapshot;
import io.tailrace.log.producer.ProducerStates;
import java.nio.ByteBuffer;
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

    /** Returns the summary of a log that is being unloaded. */
    public static RestingLog of(LeaderEpochs epochs, ProducerStates producers) {
        return new RestingLog(
                epochs, ProducerSnapshot.encode(producers.remembered()).array(), producers.heardMs());
    }

    /** Returns the producers, without those that have expired by {@code nowMs}. */
    public ProducerStates restore(ProducerLimits limits, long endOffset, long forgottenUpTo, long nowMs) {
        ProducerStates restored = new ProducerStates(limits);
        try {
            restored.load(
                    ProducerSnapshot.decode(ByteBuffer.wrap(producers)), endOffset, forgottenUpTo, heardMs, nowMs);
        } catch (CorruptSnapshotException e) {
            throw new IllegalStateException("what was in memory has changed", e);
        }
        return restored;
    }
}
