// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.tail;

import io.tailrace.gateway.log.Later;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.WorkerExecutor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** Event loops and workers on one thread, which take their turns at random, in simulated time. */
final class SimLoops {

    private record Timer(long dueMs, Loop loop, Runnable task) {}

    private final Random random;
    private final List<Loop> busy = new ArrayList<>();
    private final Queue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueMs));
    private long nowMs = 1;

    /** For a while, this loop runs only if no other can. */
    private Loop slow;

    SimLoops(Random random) {
        this.random = random;
    }

    /** Runs tasks in order. Its workers run in any order. */
    final class Loop implements Later, WorkerExecutor {
        private final Deque<Runnable> tasks = new ArrayDeque<>();
        int executed;
        int offloaded;

        @Override
        public void execute(Runnable task) {
            if (tasks.isEmpty()) {
                busy.add(this);
            }
            tasks.add(task);
            executed++;
        }

        /** The pace of rounds follows the real clock, so it must not change the order of tasks. */
        @Override
        public void after(long delayNs, Runnable task) {
            if (delayNs <= TailHome.PACE_NS) {
                execute(task);
            } else {
                timers.add(new Timer(nowMs + TimeUnit.NANOSECONDS.toMillis(delayNs), this, task));
            }
        }

        @Override
        public long nowMs() {
            return nowMs;
        }

        /** Returns a future that completes on this loop. */
        <T> Future<T> receive(Future<T> elsewhere) {
            Promise<T> here = Promise.promise();
            elsewhere.onComplete(done -> execute(() -> here.complete(done.result(), done.cause())));
            return here.future();
        }

        @Override
        public <T> Future<T> executeBlocking(Callable<T> work, boolean ordered) {
            offloaded++;
            Promise<T> done = Promise.promise();
            new Loop().execute(() -> {
                try {
                    done.complete(work.call());
                } catch (Exception unexpected) {
                    throw new AssertionError(unexpected);
                }
            });
            return receive(done.future());
        }

        @Override
        public Future<Void> close() {
            return Future.succeededFuture();
        }
    }

    void run(int turns) {
        for (int i = 0; i < turns && !busy.isEmpty(); i++) {
            if (random.nextInt(30) == 0) {
                slow = busy.get(random.nextInt(busy.size()));
            }
            int turn = random.nextInt(busy.size());
            Loop loop = busy.get(busy.get(turn) == slow ? (turn + 1) % busy.size() : turn);
            Runnable task = loop.tasks.remove();
            if (loop.tasks.isEmpty()) {
                busy.remove(loop);
            }
            task.run();
        }
    }

    /** Queues the timers of the next milliseconds. */
    void advance(long ms) {
        nowMs += ms;
        while (!timers.isEmpty() && timers.peek().dueMs <= nowMs) {
            Timer timer = timers.remove();
            timer.loop.execute(timer.task);
        }
    }

    /** Runs all tasks, and those of this many seconds. */
    void settle(int seconds) {
        for (int i = 0; i <= 10 * seconds; i++) {
            advance(i == 0 ? 0 : 100);
            run(1_000_000);
            if (!busy.isEmpty()) {
                throw new AssertionError("the loops never come to rest");
            }
        }
    }
}
