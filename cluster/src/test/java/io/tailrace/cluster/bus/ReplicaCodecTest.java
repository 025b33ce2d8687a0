// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tailrace.cluster.replication.CopySession;
import io.tailrace.cluster.replication.FetchAnswer;
import io.tailrace.cluster.replication.FetchNumber;
import io.tailrace.cluster.replication.FetchPosition;
import io.tailrace.log.epoch.EpochEnd;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ReplicaCodecTest {

    private static final ByteBuffer RECORDS = ByteBuffer.wrap(new byte[] {1, 2, 3, 4, 5});

    private static final List<ReplicaMessage> MESSAGES = List.of(
            new ReplicaMessage.Fetch(
                    7,
                    1L << 40,
                    500,
                    1 << 20,
                    new FetchNumber(2, 0),
                    List.of(part(0, 0, 0, -1), part(5, 9, 1L << 50, 8))),
            new ReplicaMessage.Fetch(7, 3, 0, 0, new FetchNumber(0, 0), List.of()),
            new ReplicaMessage.Fetch(7, 3, 500, 9, new FetchNumber(4, 6), List.of(part(0, 0, 9, -1, 3), unsynced())),
            new ReplicaMessage.Fetch(7, 3, 500, 9, new FetchNumber(1L << 40, 6), List.of(part(5, 9, 1L << 50, 8, 70))),
            new ReplicaMessage.Fetch(7, 3, 500, 9, new FetchNumber(0, 1), List.of()),
            new ReplicaMessage.Fetched(
                    CopySession.Outcome.IN_SESSION,
                    List.of(part(0, 0, 0, -1), part(5, 9, 1L << 50, 8)),
                    List.of(
                            new ReplicaMessage.Result(
                                    FetchAnswer.refused(Errors.FENCED_LEADER_EPOCH), ByteBuffer.allocate(0)),
                            new ReplicaMessage.Result(new FetchAnswer(Errors.NONE, 90, 4, null, 77), RECORDS))),
            new ReplicaMessage.Fetched(CopySession.Outcome.IN_SESSION, List.of(), List.of()),
            new ReplicaMessage.Fetched(CopySession.Outcome.UNKNOWN, List.of(), List.of()),
            fetched(List.of(
                    new ReplicaMessage.Result(new FetchAnswer(Errors.NONE, 90, 4, null, 77), RECORDS),
                    new ReplicaMessage.Result(FetchAnswer.refused(Errors.FENCED_LEADER_EPOCH), ByteBuffer.allocate(0)),
                    new ReplicaMessage.Result(
                            new FetchAnswer(Errors.NONE, 90, 4, new EpochEnd(3, 60), -1), ByteBuffer.allocate(0)))),
            fetched(List.of(
                    new ReplicaMessage.Result(new FetchAnswer(Errors.NONE, 90, 4, null, 77, true, 0), RECORDS),
                    new ReplicaMessage.Result(new FetchAnswer(Errors.NONE, 90, 4, null, 77, true, 60_000), RECORDS),
                    new ReplicaMessage.Result(new FetchAnswer(Errors.NONE, 90, 4, null, 77, false, 120_000), RECORDS))),
            new ReplicaMessage.Release(3));

    private static ReplicaMessage.Part unsynced() {
        return new ReplicaMessage.Part(new Uuid(11, 12), 1, new FetchPosition(2, 90, 2, 0, 70), 80);
    }

    /** An older leader rejects the kind, and so never takes a written offset for a synced one. */
    @Test
    void aFetchWithUnsyncedRecordsHasAKindOfItsOwn() {
        ReplicaMessage.Fetch first = new ReplicaMessage.Fetch(7, 3, 500, 9, new FetchNumber(4, 0), List.of(unsynced()));

        assertThat(ReplicaCodec.encode(first).get()).isEqualTo((byte) 10);
        assertThat(ReplicaCodec.decode(ReplicaCodec.encode(first))).isEqualTo(first);
    }

    private static ReplicaMessage.Part part(int partition, int epoch, long offset, int lastEpoch) {
        return part(partition, epoch, offset, lastEpoch, -1);
    }

    private static ReplicaMessage.Part part(int partition, int epoch, long offset, int lastEpoch, long highWatermark) {
        return new ReplicaMessage.Part(
                new Uuid(11, 12), partition, new FetchPosition(epoch, offset, lastEpoch, offset / 2), highWatermark);
    }

    @Test
    void theFirstFetchOfASessionHasItsNumberBehindTheParts() {
        List<ReplicaMessage.Part> parts = List.of(part(0, 0, 0, -1, 3), part(5, 9, 1L << 50, 8, 70));
        ReplicaMessage.Fetch first = new ReplicaMessage.Fetch(7, 3, 500, 9, new FetchNumber(1L << 40, 0), parts);
        ByteBuffer bytes = ReplicaCodec.encode(first);

        assertThat(ReplicaCodec.decode(bytes.duplicate())).isEqualTo(first);
        assertThat(bytes.getLong(25 + 2 * 44)).isEqualTo(1L << 40);
    }

    private static ReplicaMessage.Fetched fetched(List<ReplicaMessage.Result> results) {
        return new ReplicaMessage.Fetched(
                CopySession.Outcome.IN_SESSION, Collections.nCopies(results.size(), part(0, 0, 0, -1)), results);
    }

    /** Release 0.8.0 writes and reads these values. */
    @Test
    void theAgeAndTheDeletionsAreBitsOfANegativeEnd() {
        assertThat(divergingEnd(false, 59_999)).isEqualTo(-1);
        assertThat(divergingEnd(true, 59_999)).isEqualTo(-2);
        assertThat(divergingEnd(false, 60_000)).isEqualTo(-3);
        assertThat(divergingEnd(true, 60_000)).isEqualTo(-4);
    }

    private static long divergingEnd(boolean hasAllDeletions, long ageMs) {
        FetchAnswer answer = new FetchAnswer(Errors.NONE, 90, 4, null, 77, hasAllDeletions, ageMs);
        ByteBuffer bytes = ReplicaCodec.encode(fetched(List.of(new ReplicaMessage.Result(answer, RECORDS))));
        assertThat(bytes.getInt(67)).isEqualTo(-1);
        return bytes.getLong(71);
    }

    @Test
    void messagesSurviveARoundTrip() {
        for (ReplicaMessage message : MESSAGES) {
            ByteBuffer bytes = ReplicaCodec.encode(message);

            assertThat(bytes.remaining()).isEqualTo(ReplicaCodec.sizeBytes(message));
            assertThat(ReplicaCodec.decode(bytes)).isEqualTo(message);
            assertThat(bytes.hasRemaining()).isFalse();
        }
    }

    @Test
    void writesRecordsBehindAllElse() {
        for (ReplicaMessage message : MESSAGES) {
            ByteBuffer whole = ByteBuffer.allocate(ReplicaCodec.sizeBytes(message));
            ReplicaCodec.encodeHead(message, whole);

            assertThat(whole.position()).isEqualTo(ReplicaCodec.headBytes(message));
            if (message instanceof ReplicaMessage.Fetched fetched) {
                fetched.results().forEach(result -> whole.put(result.records().duplicate()));
            }
            assertThat(whole.flip()).isEqualTo(ReplicaCodec.encode(message));
        }
    }

    @Test
    void knowsEveryKindOfMessage() {
        Set<Class<?>> tested = MESSAGES.stream().map(Object::getClass).collect(Collectors.toSet());
        Set<Class<?>> all =
                Stream.of(ReplicaMessage.class.getPermittedSubclasses()).collect(Collectors.toSet());

        assertThat(tested).isEqualTo(all);
    }

    @Test
    void refusesEveryMessageThatIsCutShort() {
        for (ReplicaMessage message : MESSAGES) {
            ByteBuffer bytes = ReplicaCodec.encode(message);
            for (int length = 0; length < bytes.limit(); length++) {
                ByteBuffer cut = bytes.slice(0, length);
                assertThatIllegalArgumentException().isThrownBy(() -> ReplicaCodec.decode(cut));
            }
        }
    }

    @Test
    void allocatesNothingForItemsThatAreNotThere() {
        ByteBuffer bytes =
                ByteBuffer.allocate(5).put((byte) 8).putInt(Integer.MAX_VALUE).flip();

        assertThatIllegalArgumentException().isThrownBy(() -> ReplicaCodec.decode(bytes));
    }

    @Test
    void refusesAKindThatItDoesNotKnow() {
        assertThatIllegalArgumentException().isThrownBy(() -> ReplicaCodec.decode(ByteBuffer.wrap(new byte[] {99, 0})));
    }
}
