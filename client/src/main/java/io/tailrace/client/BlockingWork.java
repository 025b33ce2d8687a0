// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.internal.runtime.BlockingThread;
import io.tailrace.client.internal.runtime.CallScope;
import java.util.Objects;

/**
 * Work that may block, such as a JDBC call. It runs on a platform thread, unless the processing asks for {@linkplain
 * Processing#onVirtualThreads virtual ones}.
 *
 * <p>The thread is interrupted when the call times out or loses its partition. Such a call counts as failed, however it
 * ends. It keeps its slot, and later records of its key wait, until it has returned. Most drivers ignore an interrupt;
 * use {@link #onCancel} to stop them.
 */
@FunctionalInterface
public interface BlockingWork<T> {

    /** Blocking work whose sends belong to a transaction. */
    @FunctionalInterface
    interface InTransaction<T, K, V> {
        void accept(T input, OpenTransaction<K, V> transaction) throws Exception;
    }

    /** An action that is registered with {@link #onCancel}. */
    interface Registration extends AutoCloseable {

        /** Removes the action. If it is running, this method waits for it. */
        @Override
        void close();
    }

    /** Handles the input. An exception goes to the {@linkplain Processing#onFailure failure rule}. */
    void accept(T input) throws Exception;

    /**
     * Registers an action that stops the current call's work. If the call is cancelled, the action runs once on
     * another thread, before the interrupt. Outside of blocking work this method has no effect, so shared code may call it.
     *
     * <pre>{@code
     * try (var statement = connection.prepareStatement(sql); var cancel = BlockingWork.onCancel(statement::cancel)) {
     *     statement.executeUpdate();
     * }
     * }</pre>
     *
     * @return removes the action when closed; the end of the call removes it too
     * @throws java.util.concurrent.CancellationException if the call is cancelled already
     */
    static Registration onCancel(AutoCloseable action) {
        Objects.requireNonNull(action, "action");
        CallScope scope = CallScope.current();
        BlockingThread thread = scope == null ? null : scope.thread();
        if (thread == null || !thread.isCurrent()) {
            return () -> {};
        }
        thread.register(action);
        return () -> thread.unregister(action);
    }
}
