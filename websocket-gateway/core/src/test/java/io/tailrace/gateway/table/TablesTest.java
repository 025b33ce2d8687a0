// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.gateway.session.Credit;
import io.tailrace.gateway.session.ErrorCode;
import io.tailrace.gateway.session.Partitions;
import io.tailrace.gateway.wire.ClientFrames;
import io.tailrace.gateway.wire.Encoding;
import io.tailrace.gateway.wire.View;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The tables of a node when their log fails or their memory runs out. */
@Timeout(60)
final class TablesTest {
    private final Vertx vertx = Vertx.vertx();
    private final Log log = new Log();
    private final Tables tables = new Tables(vertx, log, log, topic -> Long.MAX_VALUE, 200_000);

    @AfterEach
    void stop() {
        tables.close();
        vertx.close().await();
    }

    @Test
    void anUnreadablePartitionMakesTheTablePartialUntilItReturns() throws Exception {
        log.append("a", "1");
        Client client = new Client("{}");
        assertThat(client.next()).contains("live");
        log.isDown = true;
        assertThat(client.next()).contains("partial");
        assertThat(new Client("{}").next()).contains("partial", "\"a\"");
        log.isDown = false;
        assertThat(client.next()).contains("live").doesNotContain("reset");
    }

    @Test
    void aTruncatedLogReplacesTheRows() throws Exception {
        log.append("lost", "1");
        Client client = new Client("{}");
        client.next();
        log.replaceWith("kept");
        assertThat(client.until("reset")).contains("kept", "live").doesNotContain("lost");
    }

    @Test
    void aTopicThatOutgrowsTheMemoryIsServedOnlyWithFilters() throws Exception {
        log.append("mine", "{\"open\":true}");
        Client all = new Client("{}");
        Client byField = new Client("{\"json\":{\"open\":true}}");
        all.next();
        byField.next();
        for (int i = 0; i < 30; i++) {
            log.append("other" + i, "x".repeat(10_000));
        }
        assertThat(all.until("LIMIT")).contains("TAILRACE_HEAP");
        assertThat(byField.until("reset")).contains("mine", "live");
        assertThat(new Client("{\"key\":\"other7\"}").next()).contains("other7", "live");
        assertThat(new Client("{\"keyPrefix\":\"other\"}").next()).startsWith("LIMIT");
        log.append("mine", "{\"open\":false}");
        assertThat(byField.next()).contains("\"removed\":[\"mine\"]");
    }

    private final class Client implements TableReader.Listener {
        private final BlockingQueue<String> results = new LinkedBlockingQueue<>();
        private final TableReader reader;
        private volatile TableReader.Bookmark bookmark = new TableReader.Bookmark("");

        Client(String filter) {
            reader = tables.open(
                    Uuid.ONE_UUID, Partitions.ALL, new View(Encoding.JSON_FRAME, ClientFrames.filter(filter)), this);
        }

        String next() throws InterruptedException {
            reader.request(bookmark, new Credit.Grant(100, 65_536));
            return results.take();
        }

        String until(String text) throws InterruptedException {
            String result = next();
            return result.contains(text) ? result : until(text);
        }

        @Override
        public void onPage(TablePage page) {
            bookmark = new TableReader.Bookmark(page);
            results.add(page.body().toString());
        }

        @Override
        public void onError(ErrorCode code, String text) {
            results.add(code + " " + text);
        }
    }

    /** One partition. It refuses look-ups of offsets, so the tables learn its end from their reads. */
    private static final class Log implements LogShards, MetadataView {
        private final List<SimpleRecord> records = new ArrayList<>();
        private int epoch;
        volatile boolean isDown;

        synchronized void append(String key, String value) {
            records.add(new SimpleRecord(0, key.getBytes(UTF_8), value.getBytes(UTF_8)));
        }

        synchronized void replaceWith(String key) {
            epoch++;
            records.clear();
            append(key, "1");
        }

        @Override
        @SuppressWarnings("unchecked") // the reply of a Read
        public <R> Future<R> ask(PartitionKey partition, LogRequest<R> request) {
            return request instanceof Read read && !isDown
                    ? Future.succeededFuture(
                            (R) new Read.Reply(List.of(read(read.parts().getFirst()))))
                    : Future.failedFuture(Errors.NOT_LEADER_OR_FOLLOWER.exception());
        }

        private synchronized Read.Result read(Read.Part part) {
            long offset = part.fetchOffset();
            LogRead.Records found = LogRead.Records.empty(offset);
            if (offset < records.size()) {
                ByteBuffer bytes = MemoryRecords.withRecords(offset, Compression.NONE, epoch, records.get((int) offset))
                        .buffer();
                found = new LogRead.Records(
                        List.of(new LogSlice.OfMemory(bytes, () -> {})), bytes.remaining(), offset, offset + 1);
            }
            boolean diverges = offset > 0 && part.lastFetchedEpoch() != epoch;
            return new Read.Result(
                    Errors.NONE,
                    found,
                    records.size(),
                    records.size(),
                    0,
                    List.of(),
                    diverges ? new Read.Divergence(0, 0) : null);
        }

        @Override
        public Future<Map<Integer, List<DescribePartitions.Reply>>> describe() {
            return Future.succeededFuture(Map.of());
        }

        @Override
        public ClusterImage image() {
            ClusterImage none = ClusterImage.empty("a");
            PartitionImage partition =
                    new PartitionImage(0, List.of(1), List.of(1), List.of(), List.of(), List.of(), List.of(), 1, 0, 0);
            return new ClusterImage(
                    none.clusterId(),
                    none.version(),
                    none.controllerId(),
                    Map.of("t", new TopicImage("t", Uuid.ONE_UUID, List.of(partition), Map.of())),
                    Map.of(Uuid.ONE_UUID, "t"),
                    none.brokers(),
                    none.brokerConfigs(),
                    none.groupConfigs(),
                    none.clientMetricsConfigs(),
                    none.features(),
                    none.nextProducerId(),
                    none.access());
        }

        @Override
        public void onChange(Consumer<ClusterImage> listener) {}
    }
}
