// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.RecordFailedException;
import io.tailrace.client.internal.produce.DeadLetters;
import io.tailrace.client.internal.runtime.ClientTrouble;
import org.apache.kafka.common.TopicPartition;

/** Builds the errors with which a failed record ends a processing or a channel. */
public final class RecordFailures {

    /** Bounds the growth of an exception that an application keeps in a constant. */
    private static final int MAX_SUPPRESSED = 16;

    private RecordFailures() {}

    /**
     * Names the record in a suppressed exception of the failure, and returns that exception. The failure is not wrapped,
     * because applications match its type.
     *
     * @param records the size of the batch that starts with this record
     */
    public static RecordFailedException attach(TopicPartition partition, long offset, int records, Throwable failure) {
        RecordFailedException position = new RecordFailedException(
                "%soffset %d of %s has failed: %s"
                        .formatted(
                                records > 1 ? "a batch of " + records + " records from " : "",
                                offset,
                                partition,
                                describe(failure)),
                partition,
                offset,
                null);
        if (failure.getSuppressed().length < MAX_SUPPRESSED) {
            failure.addSuppressed(position);
        }
        return position;
    }

    public static RecordFailedException unwritten(
            TopicPartition partition, long offset, Throwable failure, String deadLetterTopic, Throwable writeFailure) {
        RecordFailedException unwritten = new RecordFailedException(
                "offset %d of %s cannot be written to the dead letter topic %s: %s; the record had failed with %s"
                        .formatted(offset, partition, deadLetterTopic, describe(writeFailure), describe(failure)),
                partition,
                offset,
                writeFailure);
        unwritten.addSuppressed(failure);
        return unwritten;
    }

    /**
     * Describes a failure together with its root cause, which is often the exception that a failure rule has matched.
     */
    public static String describe(Throwable failure) {
        Throwable root = ClientTrouble.causes(failure).reduce(failure, (outer, inner) -> inner);
        String text = DeadLetters.shorten(failure.toString());
        return root.equals(failure) ? text : text + ", caused by " + DeadLetters.shorten(root.toString());
    }
}
