// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.chaos.Anomaly.Kind;
import io.tailrace.broker.chaos.Operation.Commit;
import io.tailrace.broker.chaos.Operation.Mode;
import io.tailrace.broker.chaos.Operation.Outcome;
import io.tailrace.broker.chaos.Operation.Poll;
import io.tailrace.broker.chaos.Operation.Seen;
import io.tailrace.broker.chaos.Operation.Send;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** A long run forgets the records that retention has deleted, without hiding a loss. Record N is sent at N ms, and has the offset N. */
final class HistoryTest {

    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    private final History history = new History();

    private void write(int from, int to) {
        for (long offset = from; offset < to; offset++) {
            history.add(new Send(1, offset, PARTITION, offset, offset, offset, Outcome.OK, offset, ""));
            history.add(new Poll(1, Mode.SUBSCRIBE, 0, offset, List.of(new Seen(PARTITION, offset, offset))));
            history.add(new Commit(1, "g", PARTITION, offset + 1, offset, Outcome.OK));
        }
    }

    private List<Kind> check(long start, long expiredMs, LongStream read) {
        history.add(new Poll(
                0,
                Mode.FINAL,
                0,
                0,
                read.mapToObj(it -> new Seen(PARTITION, it, it)).toList()));
        history.forgetExpired(Map.of(PARTITION, start), expiredMs);
        List<Anomaly> found = Checker.check(history.operations());
        history.forgetFinalRead();
        return found.stream().map(Anomaly::kind).toList();
    }

    @Test
    void retentionIsNoLossAndBoundsTheHistory() {
        for (int end = 100; end <= 1_000; end += 100) {
            write(end - 100, end);

            assertThat(check(end - 50, end - 40, LongStream.range(end - 50, end)))
                    .isEmpty();
            assertThat(history.operations()).hasSize(3 * 50 + 1);
        }
    }

    @Test
    void aRecordThatIsDeletedBeforeItExpiresIsLost() {
        write(0, 10);

        assertThat(check(5, 4, LongStream.range(5, 10))).containsOnlyOnce(Kind.LOST_WRITE);
    }

    @Test
    void anExpiredRecordThatIsMissingAboveTheStartIsLost() {
        write(0, 10);

        assertThat(check(5, 10, LongStream.of(5, 7, 8, 9))).containsOnlyOnce(Kind.LOST_WRITE);
    }
}
