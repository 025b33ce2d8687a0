// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class TlsHandshakeQueueTest {

    private static final int STEPS = 5 * TlsHandshakeQueue.MAX_STEPS_PER_POLL;

    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final EventLoop loop = group.next();

    @AfterEach
    void stop() {
        group.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** A task that is scheduled without a delay runs after the loop's next poll, so it stands for another client. */
    @Test
    void otherClientsAreServedBetweenStepsAndBegunHandshakesGoFirst() {
        List<Integer> done = new ArrayList<>();
        CompletableFuture<Integer> stepsBeforeOtherClient = new CompletableFuture<>();
        CompletableFuture<List<Integer>> all = new CompletableFuture<>();
        loop.execute(() -> {
            TlsHandshakeQueue queue = TlsHandshakeQueue.of(loop);
            Runnable wakeOtherClient = () -> {
                ScheduledFuture<?> unused =
                        loop.schedule(() -> stepsBeforeOtherClient.complete(done.size()), 0, TimeUnit.NANOSECONDS);
            };
            queue.addStep(wakeOtherClient, true);
            IntStream.range(1, STEPS).forEach(step -> queue.addStep(() -> done.add(step), true));
            queue.afterQueuedSteps(() -> all.complete(List.copyOf(done)));
            queue.addStep(() -> done.add(0), false);
        });

        assertThat(stepsBeforeOtherClient.join()).isLessThan(2 * TlsHandshakeQueue.MAX_STEPS_PER_POLL);
        assertThat(all.join()).isEqualTo(IntStream.range(0, STEPS).boxed().toList());
    }
}
