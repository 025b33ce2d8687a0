// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.controller.TestController;
import io.tailrace.cluster.bus.FollowerTurn.Answer;
import io.tailrace.cluster.bus.FollowerTurn.Position;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.replication.FetchAnswer;
import io.tailrace.cluster.replication.FetchPosition;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 2 follows one partition, and another one moves to it. */
class MovePiecesTest {

    private static final int RATE = 16_000_000;
    private static final long HIGH_WATERMARK = 1_000;

    private final ReplicaCopyThrottle pace = new ReplicaCopyThrottle(2, RATE, RATE, 0);
    private final MovePieces pieces = new MovePieces(pace);
    private PartitionKey moving;
    private Position other;

    @BeforeEach
    void beginMove() {
        TestController controller = new TestController();
        controller.join(1, new Uuid(1, 1));
        controller.join(2, new Uuid(2, 2));
        other = at(PartitionKey.of(controller.createTopic("other", List.of(1, 2), 1), 0), 0);
        moving = PartitionKey.of(controller.createTopic("moving", List.of(1), 1), 0);
        controller.reassign("moving", List.of(1, 2));
        pace.follow(controller.image(), 0);
    }

    @Test
    void otherPartitionsHaveTheConnectionForAsLongAsAPieceTook() {
        assertThat(pieces.select(List.of(other, at(moving, 0)), 0)).containsExactly(at(moving, 0), other);
        answer(at(moving, 0), RATE / 100, 4);

        assertThat(pieces.select(List.of(other, at(moving, 10)), 6)).containsExactly(other);
        assertThat(pieces.isUnderWay()).isFalse();
        assertThat(pieces.dueAtMs(6)).isEqualTo(12);
        assertThat(pieces.select(List.of(), 12)).containsExactly(at(moving, 10));
    }

    @Test
    void piecesAreLargerWhileTheRateIsNotUsedUp() {
        pieces.select(List.of(at(moving, 0)), 0);
        assertThat(pieces.maxBytes()).isEqualTo(4 * RATE / 100);
        answer(at(moving, 0), RATE, 0);

        pieces.select(List.of(at(moving, 10)), 10);

        assertThat(pieces.isUnderWay()).isTrue();
        assertThat(pieces.maxBytes()).isEqualTo(RATE / 100);
    }

    @Test
    void piecesFollowEachOtherWithoutOtherTraffic() {
        pieces.select(List.of(at(moving, 0)), 0);
        answer(at(moving, 0), RATE / 100, 4);

        assertThat(pieces.select(List.of(at(moving, 10)), 6)).containsExactly(at(moving, 10));
    }

    @Test
    void aReplicaWaitsForTheRateUnlessItHasReachedTheHighWatermark() {
        pieces.select(List.of(at(moving, 0)), 0);
        answer(at(moving, 0), 2 * RATE, 0);

        assertThat(pieces.select(List.of(at(moving, HIGH_WATERMARK - 1)), 500)).isEmpty();
        assertThat(pieces.select(List.of(at(moving, HIGH_WATERMARK)), 500)).hasSize(1);
        assertThat(pieces.dueAtMs(500)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void piecesGrowWithTheOtherTraffic() {
        pieces.select(List.of(other), 0);
        answer(other, 3_000_000, 0);

        pieces.select(List.of(at(moving, 0)), 1);
        assertThat(pieces.maxBytes()).isEqualTo(3_000_000);
    }

    @Test
    void piecesGrowUntilTheyGainOnTheProducersAndShrinkAfterwards() {
        int recordBytes = 1_000;
        long offset = 0;
        long highWatermark = 20_000;
        // Between two pieces, producers write more than the rate alone puts into one.
        for (long nowMs = 0; offset < highWatermark; nowMs += 100) {
            assertThat(nowMs).isLessThan(10_000);
            pieces.select(List.of(at(moving, offset)), nowMs);
            int bytes = pieces.maxBytes();
            highWatermark += 700;
            answer(at(moving, offset), bytes, highWatermark, nowMs);
            offset += bytes / recordBytes;
        }

        for (int i = 0; i < 30; i++) {
            pieces.select(List.of(at(moving, i)), 20_000 + 1_000 * i);
            answer(at(moving, i), recordBytes, highWatermark, 20_000 + 1_000 * i);
        }
        assertThat(pieces.maxBytes()).isEqualTo(4 * RATE / 100);
    }

    private void answer(Position asked, int bytes, long nowMs) {
        answer(asked, bytes, HIGH_WATERMARK, nowMs);
    }

    private void answer(Position asked, int bytes, long highWatermark, long nowMs) {
        List<Answer> answers = List.of(new Answer(
                asked.partition(),
                asked.position(),
                new FetchAnswer(Errors.NONE, highWatermark, 0, null, 0),
                ByteBuffer.allocate(bytes)));
        pace.passed(List.of(asked), answers, nowMs);
        pieces.answered(answers);
    }

    private static Position at(PartitionKey partition, long offset) {
        return new Position(partition, new FetchPosition(0, offset, 0, 0), 0, false);
    }
}
