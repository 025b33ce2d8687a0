// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

final class PublishSessionsTest {

    private static final String ID = "0123456789abcdef";
    private static final PublishReceipt RECEIPT = new PublishReceipt(new Uuid(5, 6), 2, 7);

    private final PublishSessions sessions = new PublishSessions(Limits.defaults(), 20_000);

    @Test
    void oneEndUserCannotTakeAllSessions() {
        long entered = IntStream.range(0, 20_000)
                .filter(i -> sessions.enter("ann", true, new ClientFrame.Session(ID + i, -1, "", List.of()), true, 0)
                        .isPresent())
                .count();
        ClientFrame.Session next = new ClientFrame.Session(ID, -1, "", List.of());

        assertThat(entered).isEqualTo(1_000);
        assertThat(sessions.enter("bob", true, next, true, 0)).isPresent();
        assertThat(sessions.enter("ann", true, next, true, PublishSessions.KEPT_MS + 1))
                .isPresent();
    }

    @Test
    void aSessionIsChargedUntilItExpires() {
        AtomicLong charged = new AtomicLong();
        enter("me", 0).session().chargeTo(charged::set);
        sessions.sweep(PublishSessions.KEPT_MS);
        assertThat(charged).hasPositiveValue();

        sessions.sweep(2 * PublishSessions.KEPT_MS);
        assertThat(charged).hasValue(0);
    }

    @Test
    void recognizesAReturningSession() {
        PublishSessions.Entered first = enter("me", 0);
        assertThat(first.resumed()).isFalse();
        assertThat(enter("me", 60_000)).isEqualTo(new PublishSessions.Entered(first.session(), true));
    }

    /** With its old sequence numbers, the log would drop the client's next records as duplicates. */
    @Test
    void replacesASessionThatHasContinuedAtAnotherNode() {
        PublishSession withoutProducer = enter("me", 0).session();
        PublishSession first = returnWith(Integer.MAX_VALUE - 1);
        assertThat(first).isNotSameAs(withoutProducer);
        assertThat(returnWith(Integer.MAX_VALUE - 1)).isSameAs(first);
        assertThat(returnWith(Integer.MAX_VALUE - 9)).as("answers were lost").isSameAs(first);
        assertThat(returnWith(3)).isNotSameAs(first);
    }

    /** A node cannot verify an id that was signed with a removed secret. The client's unanswered records may be in the log under that id. */
    @Test
    void doesNotResumeASessionThatHasContinuedWithAnUnverifiedProducer() {
        enter("me", 0);
        ClientFrame.Session named = new ClientFrame.Session(ID, 4711, "4711", List.of(RECEIPT));

        assertThat(sessions.enter("me", false, named, false, 0).orElseThrow().resumed())
                .isFalse();
        assertThat(sessions.enter("me", false, named, false, 0).orElseThrow().resumed())
                .as("after a lost welcome")
                .isFalse();
    }

    private PublishSession returnWith(int sequence) {
        List<PublishReceipt> receipts = List.of(new PublishReceipt(RECEIPT.topicId(), 2, sequence));
        return sessions.enter("me", false, new ClientFrame.Session(ID, 4711, "", receipts), true, 0)
                .orElseThrow()
                .session();
    }

    @Test
    void belongsToTheUserThatCreatedIt() {
        enter("me", 0);
        assertThat(enter("another", 0).resumed()).isFalse();
    }

    @Test
    void forgetsAbsentSessionsButNoConnectedOne() {
        enter("connected", 0).session().connect(new Nobody(), -1);
        enter("away", 0);
        enter("me", PublishSessions.KEPT_MS + 1);
        assertThat(enter("connected", PublishSessions.KEPT_MS + 2).resumed()).isTrue();
        assertThat(enter("away", PublishSessions.KEPT_MS + 2).resumed()).isFalse();
    }

    @Test
    void trustsASessionThatWasAtAnotherNodeBefore() {
        assertThat(sessions.enter("me", false, new ClientFrame.Session(ID, 4711, "", List.of(RECEIPT)), true, 0)
                        .orElseThrow()
                        .resumed())
                .isTrue();
    }

    @Test
    void takesNoMoreOfSuchWordsThanItHasRoomFor() {
        List<PublishReceipt> many = java.util.Collections.nCopies(PublishSession.MAX_LANES, RECEIPT);
        for (int i = 0; i < 50; i++) {
            assertThat(sessions.enter("me" + i, false, new ClientFrame.Session(ID, 4711, "", many), true, 0))
                    .isPresent();
        }
        assertThat(sessions.enter("me", false, new ClientFrame.Session(ID, 4711, "", many), true, 0))
                .isEmpty();
        enter("sweep", PublishSessions.KEPT_MS + 1);
        assertThat(sessions.enter(
                        "me", false, new ClientFrame.Session(ID, 4711, "", many), true, PublishSessions.KEPT_MS + 2))
                .isPresent();
    }

    @Test
    void aReceiptIsReadAsItWasWritten() {
        assertThat(PublishReceipt.parse(RECEIPT.text())).contains(RECEIPT);
        assertThat(PublishReceipt.parse("AAAA")).isEmpty();
        assertThat(PublishReceipt.parse("?")).isEmpty();
        assertThat(PublishReceipt.parse(new PublishReceipt(Uuid.ZERO_UUID, 0, -1).text()))
                .isEmpty();
    }

    private PublishSessions.Entered enter(String owner, long nowMs) {
        return sessions.enter(owner, false, new ClientFrame.Session(ID, -1, "", List.of()), true, nowMs)
                .orElseThrow();
    }

    private record Nobody() implements PublishSession.Client {
        @Override
        public void tell(ServerFrame frame) {}

        @Override
        public void probe(long number) {}
    }
}
