// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** The test's thread plays all threads of the pool: a task is busy while the test runs inside it. */
final class HandoffExecutorTest {

    private final Queue<Runnable> started = new ArrayDeque<>();
    private final List<String> done = new ArrayList<>();
    private boolean hasThreads = true;

    private final HandoffExecutor executor = new HandoffExecutor(task -> {
        if (!hasThreads) {
            throw new OutOfMemoryError("unable to create native thread");
        }
        started.add(task);
    });

    @Test
    void aFinishingThreadTakesTheNextTaskWithoutItsInterrupt() {
        whileBusy(HandoffExecutor.MANY_THREADS, () -> {
            executor.execute(() -> done.add("interrupted: " + Thread.interrupted()));
            Thread.currentThread().interrupt();
        });
        assertThat(done).containsExactly("interrupted: false");

        started.remove().run();
        assertThat(started).isEmpty();
    }

    @Test
    void eachTaskGetsAThreadIfNoneFinishes() {
        whileBusy(HandoffExecutor.MANY_THREADS, () -> {
            for (int round = 0; round < 2; round++) {
                executor.execute(() -> done.add("first"));
                executor.execute(() -> done.add("second"));
                started.remove().run();
                assertThat(started).hasSize(2);
                started.remove().run();
                started.remove().run();
            }
            assertThat(done).containsExactly("first", "second", "first", "second");
        });
    }

    @Test
    void withoutNewThreadsATaskRunsOrIsRefused() {
        whileBusy(HandoffExecutor.MANY_THREADS, () -> {
            executor.execute(() -> done.add("accepted"));
            hasThreads = false;
            started.remove().run();
            assertThatThrownBy(() -> executor.execute(() -> done.add("refused")))
                    .isInstanceOf(OutOfMemoryError.class);
        });
        assertThat(done).containsExactly("accepted");
    }

    private void whileBusy(int threads, Runnable test) {
        executor.execute(threads == 1 ? test : () -> whileBusy(threads - 1, test));
        started.remove().run();
    }
}
