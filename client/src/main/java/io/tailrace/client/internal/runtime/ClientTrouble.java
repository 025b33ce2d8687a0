// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import java.util.Collections;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Tells the failures of a client from those of an application's work. The type cannot do that, because a database
 * throws a {@code ConnectException} too, and a wrapper would change the types that applications catch. Thread-safe.
 */
public final class ClientTrouble {

    private static final int MAX_CAUSES = 32;

    /** Shared by all clients, because a handler may write with another client than the one that calls it. */
    private static final Set<Throwable> KNOWN =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private ClientTrouble() {}

    /** Marks a failure as the client's own, and returns it. */
    public static <T extends Throwable> T mark(T failure) {
        KNOWN.add(failure);
        return failure;
    }

    /** Marks the failure of a request, unless the request's content may have caused it. */
    public static Throwable classify(Throwable failure) {
        boolean isOutage = Retries.isRetriable(failure)
                && !(failure instanceof UnknownTopicOrPartitionException)
                && !(failure instanceof CorruptRecordException)
                && !(failure instanceof BufferExhaustedException);
        return isOutage
                        || failure instanceof AuthenticationException
                        || failure instanceof TransactionAbortableException
                ? mark(failure)
                : failure;
    }

    /** Returns true if the failure or one of its causes is marked. */
    public static boolean hasCaused(Throwable failure) {
        return causes(failure).anyMatch(KNOWN::contains);
    }

    /** Returns the failure and its causes. The stream ends even if they form a cycle. */
    public static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    }
}
