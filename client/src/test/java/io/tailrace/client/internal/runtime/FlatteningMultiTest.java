// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.tailrace.support.TestOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FlatteningMultiTest {

    /** Every third is left out. */
    private static Integer make(int number) {
        return number % 3 == 2 ? null : number;
    }

    private static FlatteningMulti<Integer> of(Multi<List<Integer>> portions) {
        return new FlatteningMulti<>(portions.map(portion -> LazyIterators.map(portion, FlatteningMultiTest::make)));
    }

    @Test
    void givesAsManyAsAreAskedForAndAsksForTheNextPortionThen() {
        AtomicInteger portions = new AtomicInteger();
        AssertSubscriber<Integer> subscriber = of(Multi.createBy()
                        .repeating()
                        .supplier(() -> IntStream.range(0, 6).boxed().toList())
                        .indefinitely()
                        .invoke(portions::incrementAndGet))
                .subscribe()
                .withSubscriber(AssertSubscriber.create());
        assertThat(portions).hasValue(0);
        assertThat(subscriber.request(3).getItems()).containsExactly(0, 1, 3);
        assertThat(portions).hasValue(1);
        assertThat(subscriber.request(2).getItems()).containsExactly(0, 1, 3, 4, 0);
        assertThat(portions).hasValue(2);
    }

    @Test
    void aFailingIteratorEndsTheStreamAfterTheEarlierItems() {
        AtomicInteger cancelled = new AtomicInteger();
        new FlatteningMulti<>(Multi.createBy()
                        .repeating()
                        .supplier(() -> LazyIterators.map(List.of(1, 0, 2), number -> 10 / number))
                        .indefinitely()
                        .onCancellation()
                        .invoke(cancelled::incrementAndGet))
                .subscribe()
                .withSubscriber(AssertSubscriber.create(5))
                .assertItems(10)
                .assertFailedWith(ArithmeticException.class);
        assertThat(cancelled).hasValue(1);
    }

    @Test
    void aFailureComesAfterTheItemsBeforeIt() {
        AssertSubscriber<Integer> subscriber = of(Multi.createBy()
                        .concatenating()
                        .streams(
                                Multi.createFrom().item(List.of(0, 1)),
                                Multi.createFrom().failure(new IllegalStateException("over"))))
                .subscribe()
                .withSubscriber(AssertSubscriber.create(1));
        subscriber.assertItems(0).assertNotTerminated();
        subscriber.request(5).assertItems(0, 1).assertFailedWith(IllegalStateException.class, "over");
    }

    /** Whatever threads ask, answer and cancel, and whenever. */
    @Test
    void noScheduleOfDemandAndPortionsLosesDoublesOrSticks() throws Exception {
        long seed = TestOptions.seed();
        ExecutorService answering = Executors.newSingleThreadExecutor();
        ExecutorService asking = Executors.newFixedThreadPool(2);
        try {
            for (int round = 0; round < 300; round++) {
                Random random = new Random(seed + round);
                int count = random.nextInt(200);
                List<List<Integer>> portions = portions(count, random);
                AssertSubscriber<Integer> subscriber = of(Multi.createFrom()
                                .iterable(portions)
                                .onItem()
                                .transformToUniAndConcatenate(it -> Multi.createFrom()
                                        .item(it)
                                        .emitOn(answering)
                                        .toUni()))
                        .subscribe()
                        .withSubscriber(AssertSubscriber.create());
                boolean isCancelled = random.nextInt(4) == 0;
                for (int asked = 0; asked <= count; ) {
                    int more = 1 + random.nextInt(20);
                    asked += more;
                    asking.execute(() -> subscriber.request(more));
                    if (isCancelled && asked > count / 2) {
                        asking.execute(subscriber::cancel);
                    }
                }
                List<Integer> all = IntStream.range(0, count)
                        .filter(number -> make(number) != null)
                        .boxed()
                        .toList();
                if (isCancelled) {
                    List<Integer> some = List.copyOf(subscriber.getItems());
                    assertThat(some).as("seed %d", seed + round).isEqualTo(all.subList(0, some.size()));
                } else {
                    subscriber.awaitCompletion();
                    assertThat(subscriber.getItems())
                            .as("seed %d", seed + round)
                            .isEqualTo(all);
                }
            }
        } finally {
            asking.shutdownNow();
            answering.shutdownNow();
        }
    }

    private static List<List<Integer>> portions(int count, Random random) {
        List<List<Integer>> portions = new ArrayList<>();
        for (int from = 0; from < count; ) {
            int to = Math.min(count, from + 1 + random.nextInt(30));
            portions.add(IntStream.range(from, to).boxed().toList());
            from = to;
        }
        return portions;
    }
}
