// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.coordinator.CoordinatorEvent;
import io.tailrace.cluster.coordinator.CoordinatorHarness;
import io.tailrace.cluster.share.SavedShare.StateBatch;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ShareStateMachineTest {

    private static final ShareKey KEY = new ShareKey("g", new Uuid(1, 2), 3);

    private static final class Harness extends CoordinatorHarness<ShareStateRequest, ShareStateAnswer, Void> {

        Harness(List<CoordinatorEvent.Entry> log, long nowMs) {
            super(ShareStateRecords.codec(), ShareStateMachine::new, log, nowMs);
        }

        @Override
        protected Harness over(List<CoordinatorEvent.Entry> log, long nowMs) {
            return new Harness(log, nowMs);
        }

        @Override
        public String replicated() {
            return state().toString();
        }
    }

    private final Harness harness = new Harness(List.of(), 1_000_000);

    @AfterEach
    void replayEqualsLive() {
        assertThat(harness.successor().replicated()).isEqualTo(harness.replicated());
    }

    private ShareStateAnswer ask(ShareStateRequest request) {
        return harness.ask(request, ShareStateAnswer.class);
    }

    private static SavedShare news(long start, StateBatch... batches) {
        return new SavedShare(start, 0, List.of(batches));
    }

    @Test
    void theNextLeaderReadsTheWrittenState() {
        ask(new ShareStateRequest.Initialise(KEY, 5, SavedShare.UNDECIDED));
        assertThat(ask(new ShareStateRequest.Read(KEY, 1)).saved().startOffset())
                .isEqualTo(SavedShare.UNDECIDED);
        ask(new ShareStateRequest.Write(KEY, 5, 1, news(10, new StateBatch(12, 14, DeliveryState.ACKNOWLEDGED, 1))));
        ask(new ShareStateRequest.Write(KEY, 5, 1, news(10, new StateBatch(10, 11, DeliveryState.AVAILABLE, 2))));
        ShareStateAnswer read = ask(new ShareStateRequest.Read(KEY, 2));
        assertThat(read.error()).isEqualTo(Errors.NONE);
        assertThat(read.stateEpoch()).isEqualTo(5);
        assertThat(read.saved())
                .isEqualTo(new SavedShare(
                        10,
                        3,
                        List.of(
                                new StateBatch(10, 11, DeliveryState.AVAILABLE, 2),
                                new StateBatch(12, 14, DeliveryState.ACKNOWLEDGED, 1))));
        ask(new ShareStateRequest.Write(KEY, 5, 2, news(-1, new StateBatch(10, 11, DeliveryState.ACKNOWLEDGED, 3))));
        assertThat(ask(new ShareStateRequest.Read(KEY, -1)).saved()).isEqualTo(SavedShare.startingAt(15));
    }

    /** A leader can reload the state in the same epoch, while its previous write is still in flight. */
    @Test
    void aLateWriteDoesNotMakeAnAcceptedRecordAvailable() {
        StateBatch accepted = new StateBatch(1, 1, DeliveryState.ACKNOWLEDGED, 1);
        ask(new ShareStateRequest.Initialise(KEY, 5, 0));
        ask(new ShareStateRequest.Write(KEY, 5, 1, news(0, accepted)));
        ask(new ShareStateRequest.Write(KEY, 5, 1, news(0, new StateBatch(1, 1, DeliveryState.AVAILABLE, 2))));

        assertThat(ask(new ShareStateRequest.Read(KEY, 2)).saved().batches()).containsExactly(accepted);
    }

    @Test
    void earlierLeadersAndEarlierBeginningsAreRefused() {
        ask(new ShareStateRequest.Initialise(KEY, 5, 0));
        ask(new ShareStateRequest.Read(KEY, 7));
        assertThat(ask(new ShareStateRequest.Write(KEY, 5, 6, news(1))).error()).isEqualTo(Errors.FENCED_LEADER_EPOCH);
        assertThat(ask(new ShareStateRequest.Read(KEY, 6)).error()).isEqualTo(Errors.FENCED_LEADER_EPOCH);
        ask(new ShareStateRequest.Initialise(KEY, 6, 0));
        assertThat(ask(new ShareStateRequest.Write(KEY, 5, 7, news(1))).error()).isEqualTo(Errors.FENCED_STATE_EPOCH);
        assertThat(ask(new ShareStateRequest.Initialise(KEY, 5, 0)).error()).isEqualTo(Errors.FENCED_STATE_EPOCH);
        assertThat(ask(new ShareStateRequest.Write(KEY, 6, 7, news(1))).error()).isEqualTo(Errors.NONE);
    }

    @Test
    void theSameBeginningTwiceTakesNothingBack() {
        ask(new ShareStateRequest.Initialise(KEY, 5, 0));
        ask(new ShareStateRequest.Write(KEY, 5, 1, news(9)));
        ask(new ShareStateRequest.Initialise(KEY, 5, 0));
        assertThat(ask(new ShareStateRequest.Read(KEY, 1)).saved().startOffset())
                .isEqualTo(9);
        ask(new ShareStateRequest.Initialise(KEY, 7, SavedShare.UNDECIDED));
        assertThat(ask(new ShareStateRequest.Read(KEY, 1)).saved().startOffset())
                .isEqualTo(9);
    }

    @Test
    void offsetsThatCannotBeAreRefused() {
        ask(new ShareStateRequest.Initialise(KEY, 5, 0));
        for (StateBatch batch : List.of(
                new StateBatch(-1, 3, DeliveryState.ACKNOWLEDGED, 1),
                new StateBatch(4, 3, DeliveryState.ACKNOWLEDGED, 1),
                new StateBatch(0, Long.MAX_VALUE, DeliveryState.ACKNOWLEDGED, 1))) {
            assertThat(ask(new ShareStateRequest.Write(KEY, 5, 1, news(0, batch)))
                            .error())
                    .isEqualTo(Errors.INVALID_REQUEST);
        }
        assertThat(ask(new ShareStateRequest.Initialise(KEY, 6, -2)).error()).isEqualTo(Errors.INVALID_REQUEST);
    }

    @Test
    void deletedStateCannotBeReadOrWritten() {
        ask(new ShareStateRequest.Initialise(KEY, 5, 0));
        ask(new ShareStateRequest.Delete(KEY));
        assertThat(ask(new ShareStateRequest.Read(KEY, 1)).error()).isEqualTo(Errors.INVALID_REQUEST);
        ask(new ShareStateRequest.Initialise(KEY, 6, 0));
        ask(new ShareStateRequest.DropTopics(Set.of(KEY.topicId())));
        assertThat(ask(new ShareStateRequest.Write(KEY, 6, 1, news(1))).error()).isEqualTo(Errors.INVALID_REQUEST);
    }
}
