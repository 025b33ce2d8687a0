// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.append.PreparedAppend;
import io.tailrace.log.producer.ProducerStates;
import io.tailrace.log.producer.ProducerVerdict;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Checks the batches of an append against the log's producer state. */
final class ProducerCheck {

    private ProducerCheck() {}

    /** Returns the result for a duplicate or rejected batch, or null if all batches may be appended. */
    static @Nullable AppendResult of(
            ProducerStates producers,
            RecordBatchView batches,
            AppendOrigin origin,
            TransactionTerms terms,
            LogState log) {
        while (batches.next()) {
            switch (producers.check(batches, origin, terms)) {
                case ProducerVerdict.Accepted accepted -> {}
                case ProducerVerdict.Duplicate original -> {
                    return duplicate(original, log);
                }
                case ProducerVerdict.Refused refused -> {
                    return new AppendResult.Rejected(refused.error(), refused.message());
                }
            }
        }
        return null;
    }

    /** Returns the result for a batch that has failed validation: its rejection, unless an earlier attempt was stored. */
    static AppendResult ofInvalid(
            ProducerStates producers,
            ByteBuffer records,
            AppendOrigin origin,
            PreparedAppend.Rejected rejected,
            LogState log) {
        ProducerVerdict.Duplicate original = producers.findOriginal(records, origin);
        return original != null
                ? duplicate(original, log)
                : new AppendResult.Rejected(rejected.error(), rejected.message(), rejected.recordErrors());
    }

    private static AppendResult duplicate(ProducerVerdict.Duplicate original, LogState log) {
        long appendTimeMs = log.config().records().usesLogAppendTime() ? original.timestamp() : -1;
        return new AppendResult.Duplicate(
                original.firstOffset(), original.lastOffset() + 1, appendTimeMs, log.logStartOffset());
    }
}
