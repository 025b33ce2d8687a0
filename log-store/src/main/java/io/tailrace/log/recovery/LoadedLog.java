// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import io.tailrace.log.epoch.LeaderEpochs;
import io.tailrace.log.producer.ProducerStates;
import io.tailrace.log.segment.Segments;

/**
 * The in-memory state of a loaded log.
 *
 * @param producers the producer state at the end of {@code segments}
 * @param logStartOffset at least the first segment's base offset
 * @param wasCut whether recovery truncated a torn, unsynced tail
 */
public record LoadedLog(
        Segments segments, LeaderEpochs epochs, ProducerStates producers, long logStartOffset, boolean wasCut) {}
