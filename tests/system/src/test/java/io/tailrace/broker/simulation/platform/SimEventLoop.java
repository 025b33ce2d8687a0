// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.AbstractEventExecutor;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** A Netty event loop on a {@link SimThread}. It also serves as a worker pool of one thread. */
class SimEventLoop extends AbstractEventExecutor implements EventLoop {

    private final SimProcess process;
    private final Scheduler scheduler;
    private final SimThread thread;

    SimEventLoop(SimProcess process) {
        this.process = process;
        this.scheduler = process.scheduler();
        this.thread = new SimThread(process);
    }

    /** Returns a new loop, so that Vert.x can use this one as a group that gives each context its own thread. */
    @Override
    public EventLoop next() {
        return new SimEventLoop(process);
    }

    @Override
    public EventLoopGroup parent() {
        return this;
    }

    @Override
    public boolean inEventLoop(Thread ignored) {
        return thread.equals(scheduler.current());
    }

    @Override
    public void execute(Runnable task) {
        thread.execute(task);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return schedule(Executors.callable(task), delay, unit);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        return new Timeout<>(task, 0).start(unit.toNanos(delay));
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long delay, long period, TimeUnit unit) {
        return new Timeout<>(Executors.callable(task), unit.toNanos(period)).start(unit.toNanos(delay));
    }

    private final class Timeout<V> extends DefaultPromise<V> implements ScheduledFuture<V> {

        private Callable<V> task;
        private final long periodNanos;
        private long dueNanos = scheduler.nowNanos();

        Timeout(Callable<V> task, long periodNanos) {
            super(SimEventLoop.this);
            this.task = task;
            this.periodNanos = periodNanos;
        }

        Timeout<V> start(long delayNanos) {
            dueNanos += Math.min(delayNanos, Long.MAX_VALUE / 2);
            scheduler.afterNanos(dueNanos - scheduler.nowNanos(), () -> {
                if (!isDone()) {
                    thread.enqueue(this::run);
                }
            });
            return this;
        }

        /** The event stays in the scheduler until it is due, and must not keep a request and its response alive. */
        @Override
        public boolean cancel(boolean mayInterrupt) {
            task = null;
            return super.cancel(mayInterrupt);
        }

        private void run() {
            if (isDone()) {
                return;
            }
            try {
                V result = task.call();
                if (periodNanos > 0) {
                    start(periodNanos);
                } else {
                    trySuccess(result);
                }
            } catch (Exception e) {
                throw new IllegalStateException("a timer failed", e);
            }
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(dueNanos - scheduler.nowNanos(), TimeUnit.NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }

    @Override
    public ChannelFuture register(Channel channel) {
        return register(channel.newPromise());
    }

    @Override
    public ChannelFuture register(ChannelPromise promise) {
        promise.channel().unsafe().register(this, promise);
        return promise;
    }

    @Override
    @Deprecated
    public ChannelFuture register(Channel channel, ChannelPromise promise) {
        return register(promise);
    }

    // A loop ends with its process.

    @Override
    @Deprecated
    public void shutdown() {}

    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        return terminationFuture();
    }

    @Override
    public Future<?> terminationFuture() {
        return newSucceededFuture(null);
    }

    @Override
    public boolean isShuttingDown() {
        return false;
    }

    @Override
    public boolean isShutdown() {
        return false;
    }

    @Override
    public boolean isTerminated() {
        return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return true;
    }
}
