// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.batch.BatchScan;
import io.tailrace.gateway.chunk.Credit;
import io.tailrace.gateway.request.ErrorCode;
import io.tailrace.gateway.session.ShareAnswer;
import io.tailrace.gateway.wire.SharedRecords;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A page as a member, with the real machine of a shared partition behind it. */
class ShareSubscriptionTest {

    private static final TopicImage TOPIC = new TopicImage(
            "mails",
            ShareGroupTwin.TOPIC,
            List.of(new PartitionImage(0, List.of(1), List.of(1), List.of(), List.of(), List.of(), List.of(), 1, 0, 0)),
            Map.of());

    private final Vertx vertx = Vertx.vertx();
    private final Context context = vertx.getOrCreateContext();
    private final ShareGroupTwin cluster = new ShareGroupTwin(5);
    private volatile TopicImage topic = TOPIC;

    @AfterEach
    void close() throws Exception {
        get(vertx.close());
    }

    private static <T> T get(Future<T> future) throws Exception {
        return future.toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    private <T> T on(Supplier<Future<T>> work) throws Exception {
        Promise<T> done = Promise.promise();
        context.runOnContext(go -> work.get().onComplete(done));
        return get(done.future());
    }

    /** Collects the messages to a client. */
    private final class Member implements ShareSubscription.Outlet {

        private final BlockingQueue<JsonObject> records = new LinkedBlockingQueue<>();
        private final ShareSubscription subscription;

        Member(int credit) throws Exception {
            Visitor visitor =
                    new Visitor(KafkaPrincipal.ANONYMOUS, "", (principal, host, operation, type, name) -> true);
            subscription = new ShareSubscription(
                    vertx,
                    cluster,
                    new ShareSubscription.Params(visitor, "mailers", "mails", () -> Optional.of(topic)),
                    new Credit(credit, 1_000_000),
                    this);
            on(() -> {
                subscription.start();
                return Future.succeededFuture();
            });
        }

        JsonObject next() throws InterruptedException {
            JsonObject record = records.poll(60, TimeUnit.SECONDS);
            assertThat(record).as("a record").isNotNull();
            return record;
        }

        void answer(long offset, ShareAnswer as) throws Exception {
            on(() -> subscription.answer(0, List.of(offset), as));
        }

        @Override
        public void opened() {}

        @Override
        public void deliver(int partition, int lockMs, String json, long bytes) {
            new JsonArray(json).forEach(record -> records.add((JsonObject) record));
        }

        @Override
        public void refused(ErrorCode code, String text) {
            records.add(new JsonObject().put("refused", text));
        }

        @Override
        public boolean isFull() {
            return false;
        }
    }

    private static JsonObject record(long offset, int deliveries) {
        return new JsonObject()
                .put("deliveries", deliveries)
                .put(
                        "record",
                        new JsonObject()
                                .put("offset", (int) offset)
                                .put("timestamp", 1)
                                .put("key", null)
                                .put("value", "v" + offset));
    }

    @Test
    void getsAsManyRecordsAsItHasCreditForAndAnswersForEach() throws Exception {
        Member first = new Member(2);
        Member second = new Member(1);
        assertThat(List.of(first.next(), first.next())).containsExactly(record(0, 1), record(1, 1));
        assertThat(second.next()).isEqualTo(record(2, 1));
        first.answer(0, ShareAnswer.ACCEPT);
        first.answer(1, ShareAnswer.RELEASE);
        assertThatThrownBy(() -> second.answer(1, ShareAnswer.ACCEPT)).hasMessageContaining("InvalidRecordState");
        on(() -> {
            second.subscription.addCredit(1, 0);
            return Future.succeededFuture();
        });
        assertThat(second.next()).isEqualTo(record(1, 2));
        assertThat(first.records).isEmpty();
    }

    @Test
    void aLostLockFailsOnlyItsOwnAnswer() throws Exception {
        Member member = new Member(5);
        for (int offset = 0; offset < 5; offset++) {
            member.next();
        }
        member.answer(2, ShareAnswer.RELEASE);

        List<Boolean> stored = on(() -> Future.all(LongStream.range(0, 5)
                        .mapToObj(offset -> member.subscription
                                .answer(0, List.of(offset), ShareAnswer.ACCEPT)
                                .transform(result -> Future.succeededFuture(result.succeeded())))
                        .toList())
                .map(all -> all.<Boolean>list()));

        assertThat(stored).containsExactly(true, true, false, true, true);
    }

    @Test
    void othersGetItsUnansweredRecordsWhenItEnds() throws Exception {
        Member first = new Member(5);
        for (int offset = 0; offset < 5; offset++) {
            assertThat(first.next()).isEqualTo(record(offset, 1));
        }
        first.answer(3, ShareAnswer.REJECT);
        on(() -> {
            first.subscription.close();
            return Future.succeededFuture();
        });
        assertThat(cluster.left).hasSize(1);
        Member heir = new Member(4);
        for (int offset : new int[] {0, 1, 2, 4}) {
            assertThat(heir.next()).isEqualTo(record(offset, 2));
        }
    }

    @Test
    void answersAtTheNewLeaderOfAPartition() throws Exception {
        Member member = new Member(1);
        member.next();
        PartitionImage moved =
                new PartitionImage(0, List.of(2), List.of(2), List.of(), List.of(), List.of(), List.of(), 2, 1, 1);
        topic = new TopicImage("mails", ShareGroupTwin.TOPIC, List.of(moved), Map.of());
        on(() -> {
            member.subscription.spread();
            member.subscription.addCredit(1, 0);
            return Future.succeededFuture();
        });
        member.next();
        member.answer(1, ShareAnswer.ACCEPT);
        assertThat(cluster.acknowledgedAt).isEqualTo(2);
    }

    /** Without credit it fetches nothing by itself, and answers need a session all the same. */
    @Test
    void opensASessionAnewToAnswer() throws Exception {
        Member member = new Member(2);
        member.next();
        member.next();
        on(() -> {
            cluster.forgetSessions();
            return Future.succeededFuture();
        });
        assertThatThrownBy(() -> member.answer(0, ShareAnswer.ACCEPT)).hasMessageContaining("ShareSessionNotFound");
        member.answer(0, ShareAnswer.ACCEPT);
        member.answer(1, ShareAnswer.RENEW);
    }

    @Test
    void aNodeWithoutRecordsDoesNotKeepTheCredit() throws Exception {
        PartitionImage empty =
                new PartitionImage(1, List.of(0), List.of(0), List.of(), List.of(), List.of(), List.of(), 0, 0, 0);
        topic = new TopicImage(
                "mails", ShareGroupTwin.TOPIC, List.of(TOPIC.partitions().getFirst(), empty), Map.of());
        cluster.idleNode = Map.entry(0, vertx);
        Member member = new Member(1);

        for (int offset = 0; offset < 5; offset++) {
            assertThat(member.next()).isEqualTo(record(offset, 1));
            on(() -> {
                member.subscription.addCredit(1, 0);
                return Future.succeededFuture();
            });
        }
    }

    @Test
    void aFetchThatExpandsGoesOutInPiecesWithoutAFurtherDelivery() throws Exception {
        cluster.compression = Compression.zstd().build();
        cluster.values = offset -> "x".repeat(SharedRecords.PIECE_BYTES);
        Member member = new Member(5);

        for (int offset = 0; offset < 5; offset++) {
            JsonObject next = member.next();
            assertThat(next.getJsonObject("record").getInteger("offset")).isEqualTo(offset);
            assertThat(next.getInteger("deliveries")).isEqualTo(1);
            assertThat(member.records).as("the next piece waits for credit").isEmpty();
            on(() -> {
                member.subscription.addCredit(0, SharedRecords.PIECE_BYTES);
                return Future.succeededFuture();
            });
        }
    }

    @Test
    void aRecordThatExpandsBeyondTheLimitIsNeitherDecodedNorDropped() {
        byte[] huge = new byte[BatchScan.MAX_RECORD_BYTES + 1];
        MemoryRecords batch = MemoryRecords.withRecords(
                Compression.zstd().build(), new SimpleRecord(huge), new SimpleRecord(new byte[1]));

        SharedRecords piece = SharedRecords.of(
                0, batch, List.of(new AcquiredRecords().setLastOffset(1).setDeliveryCount((short) 1)), 10, null);

        assertThat(piece.count()).isOne();
        assertThat(piece.tooLarge()).containsExactly(0L);
        assertThat(piece.gaps()).isEmpty();
    }
}
