// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import static io.tailrace.broker.replication.TestNode.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.controller.TestController;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.LogRead;
import io.tailrace.support.Eventually;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads records that the node wrote before its restart, so that none of them counts as cached. */
@Tag("cluster")
class ColdReadsTest {

    private static final int PAGE_BYTES = 4096;

    @TempDir
    private Path directory;

    private final TestController controller = new TestController();
    private final CompletableFuture<Void> diskResponds = new CompletableFuture<>();
    private final Map<Path, BitSet> cached = new ConcurrentHashMap<>();
    private final List<FailingDisk.Access> misses = new CopyOnWriteArrayList<>();
    private TestNode node;

    @AfterEach
    void stop() {
        diskResponds.complete(null);
        node.close();
    }

    /** The first read also loads the log. */
    @Test
    void onlyTheLoaderTouchesAPageFirst() {
        int records = 1_500;
        PartitionKey key = PartitionKey.of(fillAndRestart(records), 0);
        watchPages();

        for (long offset : new Random(1).longs(200, 0, records).toArray()) {
            cached.clear();
            LogRead.Records found =
                    await(node.fetch(key, offset)).results().getFirst().records();
            found.slices().forEach(slice -> slice.copyTo(ByteBuffer.allocate(slice.sizeBytes())));
            found.release();

            assertThat(found.baseOffset()).isEqualTo(offset);
            assertThat(misses).as("offset %d", offset).isEmpty();
        }
    }

    @Test
    void onlyTheLoaderTouchesAPageFirstInASearchByTime() {
        long startMs = System.currentTimeMillis();
        PartitionKey key = PartitionKey.of(fillAndRestart(1_500), 0);
        watchPages();

        long lastMs = node.search(key, ListOffsetsRequest.MAX_TIMESTAMP).timestamp();
        assertThat(misses).isEmpty();
        for (long timeMs : new Random(1).longs(100, startMs, lastMs + 1).toArray()) {
            cached.clear();

            assertThat(node.search(key, timeMs).timestamp()).isGreaterThanOrEqualTo(timeMs);
            assertThat(misses).as("%d ms before the end", lastMs - timeMs).isEmpty();
        }
    }

    @Test
    void theLoaderReadsTheEndOfAnIdleLogBeforeTheShardTrimsIt() {
        // Only a log that does not sync each batch gets zeros that must be trimmed.
        PartitionKey key = PartitionKey.of(fillAndRestart(1, 1_000), 2);
        Map<Path, Long> loadedEnds = new ConcurrentHashMap<>();
        CompletableFuture<Boolean> wasLoaded = new CompletableFuture<>();
        node.disk().onRead(access -> {
            long end = access.position() + access.bytes();
            if (isLoader()) {
                loadedEnds.put(access.file(), end);
            } else if (access.bytes() == 1 && end > 100_000) {
                wasLoaded.complete(loadedEnds.getOrDefault(access.file(), 0L) == end);
            }
        });

        await(node.send(key, 100_000));

        assertThat(wasLoaded).succeedsWithin(Eventually.TIMEOUT).isEqualTo(true);
    }

    /** Records each access of another thread to a page that the loader has not loaded. */
    private void watchPages() {
        node.disk().onRead(access -> {
            BitSet pages = cached.computeIfAbsent(access.file(), file -> new BitSet());
            int first = (int) (access.position() / PAGE_BYTES);
            int end = (int) Math.ceilDiv(access.position() + access.bytes(), PAGE_BYTES);
            if (isLoader()) {
                pages.set(first, end);
            } else if (pages.nextClearBit(first) < end) {
                misses.add(access);
            }
        });
    }

    @Test
    void aReadThatWaitsForTheDiskDelaysNoLiveTraffic() {
        TopicImage topic = fillAndRestart(10);
        PartitionKey old = PartitionKey.of(topic, 0);
        PartitionKey live = PartitionKey.of(topic, 2);
        assertThat(node.shardOf(live)).isEqualTo(node.shardOf(old));
        node.disk().onRead(access -> {
            if (isLoader()) {
                diskResponds.join();
            }
        });

        Future<Read.Reply> cold = node.fetch(old, 0);
        assertThat(node.append(live, "new", 30_000).error()).isEqualTo(Errors.NONE);
        assertThat(node.consumed(live)).containsExactly("new");
        assertThat(cold.isComplete()).isFalse();

        diskResponds.complete(null);
        LogRead.Records found = await(cold).results().getFirst().records();
        found.release();
        assertThat(found.isEmpty()).isFalse();
    }

    private static boolean isLoader() {
        return Thread.currentThread().getName().startsWith("tailrace-read-");
    }

    /** Batches are small, medium or larger than a fetch, in several segments with index entries on disk. */
    private TopicImage fillAndRestart(int records) {
        return fillAndRestart(records, 1);
    }

    private TopicImage fillAndRestart(int records, int flushMessages) {
        node = new TestNode(1, directory, controller, new TestWire());
        TopicImage topic = controller.createTopic(
                "cold",
                3,
                List.of(1),
                Map.of(
                        "segment.bytes",
                        "12000000",
                        "max.message.bytes",
                        "2000000",
                        "flush.messages",
                        String.valueOf(flushMessages)));
        Random random = new Random(2);
        await(Future.all(IntStream.range(0, records)
                .map(i -> i % 300 == 7 ? 1_500_000 : random.nextInt(random.nextBoolean() ? 200 : 40_000))
                .mapToObj(bytes -> node.send(PartitionKey.of(topic, 0), bytes))
                .toList()));
        node.close();
        controller.fence(1, true);
        node = new TestNode(1, directory, controller, new TestWire());
        return topic;
    }
}
