// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import static io.tailrace.cluster.transaction.TransactionHarness.FIRST;
import static io.tailrace.cluster.transaction.TransactionHarness.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.transaction.TransactionAnswer.Begun;
import io.tailrace.cluster.transaction.TransactionAnswer.Done;
import io.tailrace.cluster.transaction.TransactionAnswer.Ended;
import io.tailrace.cluster.transaction.TransactionRequest.Protocol;
import io.tailrace.support.TestOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Clients whose transactions share an epoch, and whose requests may come late. */
final class StaleRequestFilterTest {

    private static final int TRIALS = TestOptions.size(1_000, 10_000);

    private TransactionHarness harness = new TransactionHarness();

    @Test
    void aLateEndDoesNotEndTheNextTransaction() {
        Begun producer = harness.begin();
        add(producer, 1);
        // The end by connection 1 is on its way for long; the client sends it again by another one.
        assertThat(end(producer, 2)).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(end(producer, 2)).isEqualTo(Errors.NONE);
        harness.tellPartitions();
        assertThat(add(producer, 2)).isEqualTo(Errors.NONE);

        assertThat(end(producer, 1)).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(harness.status()).isEqualTo(TransactionStatus.ONGOING);
        assertThat(end(producer, 2)).isEqualTo(Errors.NONE);
    }

    @Test
    void aLateRequestOpensNoTransactionThatNeverEnds() {
        Begun producer = harness.begin();
        add(producer, 1);
        end(producer, 1);
        harness.tellPartitions();
        assertThat(add(producer, 2)).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(harness.status()).isEqualTo(TransactionStatus.COMPLETE_COMMIT);
    }

    @Test
    void theFirstRequestOfANewEpochWaitsForTheMarkersAndSucceeds() {
        Begun producer = harness.begin();
        add(producer, 1);
        Ended ended = harness.end(producer, true, TransactionHarness.OWN_EPOCH);
        Begun next = new Begun(Errors.NONE, ended.producerId(), ended.producerEpoch());

        long ticket = harness.send(
                TransactionHarness.addition(next, TransactionHarness.FIRST, TransactionHarness.SHARED_EPOCH));
        assertThat(harness.isOpen(ticket)).isTrue();
        harness.tellPartitions();

        assertThat(harness.answer(ticket, Done.class).error()).isEqualTo(Errors.NONE);
        assertThat(end(next, 2))
                .as("another connection must prove itself again")
                .isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
    }

    @Test
    void aClientWithSeveralConnectionsIsHeardByEach() {
        Begun producer = harness.begin();
        for (int i = 0; i < 10; i++) {
            int which = i;
            assertThat(timesUntilHeard(() -> add(producer, 1 + which % 3))).isLessThanOrEqualTo(2);
            assertThat(timesUntilHeard(() -> end(producer, 1 + (which + 1) % 3)))
                    .isLessThanOrEqualTo(2);
            harness.tellPartitions();
        }
    }

    /** A client that gives up connections, whose requests arrive all the same, at any later time; and coordinators that move. */
    @Test
    void noLateRequestEverEndsAnotherTransaction() {
        for (int seed = 0; seed < TRIALS; seed++) {
            harness = new TransactionHarness();
            new Trial(new Random(seed)).run("seed " + seed);
        }
    }

    private final class Trial {

        private final Random random;
        private final List<Runnable> late = new ArrayList<>();
        private long connection = 1;
        private final Begun producer = harness.begin();

        Trial(Random random) {
            this.random = random;
        }

        void run(String trial) {
            for (int i = 0; i < 4; i++) {
                untilHeard(() -> add(producer, connection));
                assertThat(harness.status()).as(trial).isEqualTo(TransactionStatus.ONGOING);
                somethingLate();
                assertThat(harness.status())
                        .as("%s: a transaction that its producer has not ended", trial)
                        .isEqualTo(TransactionStatus.ONGOING);
                boolean commit = random.nextBoolean();
                untilHeard(() -> harness.end(producer, commit, new Protocol.SharedEpoch(connection))
                        .error());
                harness.tellPartitions();
                TransactionStatus ended = harness.status();
                assertThat(ended)
                        .as(trial)
                        .isEqualTo(commit ? TransactionStatus.COMPLETE_COMMIT : TransactionStatus.COMPLETE_ABORT);
                somethingLate();
                assertThat(harness.status())
                        .as("%s: a transaction that its producer has not begun", trial)
                        .isEqualTo(ended);
            }
        }

        /** Sends a request until there is an answer that the client reads. */
        private void untilHeard(Request request) {
            for (Errors error = Errors.CONCURRENT_TRANSACTIONS; error != Errors.NONE; ) {
                if (random.nextInt(3) == 0) {
                    long abandoned = connection++;
                    late.add(() -> {
                        long now = connection;
                        connection = abandoned;
                        request.send();
                        connection = now;
                    });
                }
                error = request.send();
                assertThat(error).isIn(Errors.NONE, Errors.CONCURRENT_TRANSACTIONS);
            }
        }

        private void somethingLate() {
            if (random.nextInt(3) == 0) {
                harness = harness.successor();
            }
            while (!late.isEmpty() && random.nextInt(3) > 0) {
                late.remove(random.nextInt(late.size())).run();
            }
        }
    }

    private interface Request {
        Errors send();
    }

    private static int timesUntilHeard(Request request) {
        int times = 1;
        while (request.send() != Errors.NONE) {
            times++;
        }
        return times;
    }

    private Errors add(Begun producer, long connectionId) {
        return harness.add(producer, connectionId % 2 == 0 ? FIRST : SECOND, new Protocol.SharedEpoch(connectionId));
    }

    private Errors end(Begun producer, long connectionId) {
        return harness.end(producer, true, new Protocol.SharedEpoch(connectionId))
                .error();
    }
}
