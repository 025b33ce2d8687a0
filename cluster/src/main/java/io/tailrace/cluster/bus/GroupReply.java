// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.KafkaResponse;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

/** The result of a {@link GroupCall}. */
public sealed interface GroupReply {

    /** The coordinator answered. */
    record Answered(GroupAnswer answer) implements GroupReply {}

    /** The coordinator could not answer: it is on another node, loading or unreachable, or its write failed. */
    record Refused(Errors error) implements GroupReply {}

    /**
     * Converts this reply: applies {@code answered} to the coordinator's answer, which must be of class {@code kind},
     * or {@code refused} to the error.
     */
    default <A extends GroupAnswer, T> T map(Class<A> kind, Function<A, T> answered, Function<Errors, T> refused) {
        return switch (this) {
            case Answered done -> answered.apply(kind.cast(done.answer()));
            case Refused refusal -> refused.apply(refusal.error());
        };
    }

    /**
     * Returns the coordinator's Kafka response, which must be of class {@code type}. If the coordinator refused the
     * request, returns the response that {@code refused} builds from the error.
     */
    default <R extends Message> R response(Class<R> type, Function<Errors, R> refused) {
        return map(KafkaResponse.class, answer -> type.cast(answer.message()), refused);
    }
}
