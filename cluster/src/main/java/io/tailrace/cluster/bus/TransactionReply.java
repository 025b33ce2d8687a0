// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.transaction.TransactionAnswer;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** The result of a {@link TransactionCall}. */
public sealed interface TransactionReply {

    /** The coordinator answered. */
    record Answered(TransactionAnswer answer) implements TransactionReply {}

    /** The coordinator could not answer: it is on another node, loading or unreachable, or its write failed. */
    record Refused(Errors error) implements TransactionReply {}

    /**
     * Converts this reply: applies {@code answered} to the coordinator's answer, which must be of class {@code kind},
     * or {@code refused} to the error.
     */
    default <A extends TransactionAnswer, T> T map(
            Class<A> kind, Function<A, T> answered, Function<Errors, T> refused) {
        return switch (this) {
            case Answered done -> answered.apply(kind.cast(done.answer()));
            case Refused refusal -> refused.apply(refusal.error());
        };
    }
}
