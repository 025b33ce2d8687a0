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
 * The state of an unloaded log that stays in memory, because its files may lack it.
 *
 * @param epochs the leader epoch history
 * @param producers an encoded {@link ProducerSnapshot} at the end of the log
 * @param heardMs the last write time of each producer
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RestingLog(LeaderEpochs epochs, byte[] producers, long[] heardMs) {

    private static final byte[] NO_PRODUCERS =
            ProducerSnapshot.encode(List.of()).array();

    private static final long[] NEVER = {};

    /** Returns the summary of a new log. */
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
            throw new IllegalStateException("the in-memory producer snapshot is corrupt", e);
        }
        return restored;
    }
}
