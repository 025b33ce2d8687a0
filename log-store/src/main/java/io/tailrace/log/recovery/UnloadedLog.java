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
 * The part of a log's state that stays in memory while the log is unloaded, because its files may not have it yet.
 *
 * @param epochs the leader epoch history
 * @param producers an encoded {@link ProducerSnapshot} at the end of the log
 * @param lastWriteMs the last write time of each producer
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared with equals()
public record UnloadedLog(LeaderEpochs epochs, byte[] producers, long[] lastWriteMs) {

    private static final byte[] NO_PRODUCERS =
            ProducerSnapshot.encode(List.of()).array();

    private static final long[] NEVER = {};

    /** Returns the state of a new log, which has no epochs and no producers. */
    public static UnloadedLog empty() {
        return new UnloadedLog(new LeaderEpochs(), NO_PRODUCERS, NEVER);
    }

    /** Captures the state to keep for a log that is being unloaded. */
    public static UnloadedLog of(LeaderEpochs epochs, ProducerStates producers) {
        return new UnloadedLog(
                epochs, ProducerSnapshot.encode(producers.remembered()).array(), producers.lastWriteMs());
    }

    /** Returns the producers, without those that have expired by {@code nowMs}. */
    public ProducerStates restore(ProducerLimits limits, long endOffset, long forgottenUpTo, long nowMs) {
        ProducerStates restored = new ProducerStates(limits);
        try {
            restored.load(
                    ProducerSnapshot.decode(ByteBuffer.wrap(producers)), endOffset, forgottenUpTo, lastWriteMs, nowMs);
        } catch (CorruptSnapshotException e) {
            throw new IllegalStateException("the in-memory producer snapshot is corrupt", e);
        }
        return restored;
    }
}
