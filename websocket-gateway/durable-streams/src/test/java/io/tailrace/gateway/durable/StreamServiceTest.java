// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static io.tailrace.gateway.durable.ModelPartition.texts;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.ConfirmLeader;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.Lease;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.index.KeyIndexes;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.log.LogConfig;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamRequest.Producer;
import io.tailrace.protocol.durable.StreamSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The streams of node 1, whose logs never reply unless a test says so. */
@Timeout(120)
final class StreamServiceTest {

    private static final PartitionKey PARTITION = new PartitionKey(Uuid.ONE_UUID, "t", 0);
    private static final StreamRequest APPEND = StreamRequest.append("t", "s", "text/plain", texts("x"));

    private final Vertx vertx = Vertx.vertx();
    private final Cluster cluster = new Cluster();
    private KeyIndexes indexes;

    @BeforeEach
    void open(@TempDir Path dir) {
        indexes = new KeyIndexes(vertx, cluster, cluster, new KeyIndexes.Settings(1, new RealDisk(), dir, 0, 2));
    }

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void aLeaderRefusesTheReadsBeyondItsLimit() throws Exception {
        assertThat(admitted(StreamRequest.read("t", "s", StreamRequest.NOW, 20_000), APPEND))
                .isEqualTo(50_000);
    }

    @Test
    void aLeaderRefusesTheWritesBeyondItsLimit() throws Exception {
        StreamRequest large = StreamRequest.append("t", "s", "text/plain", List.of(ByteBuffer.allocate(1_000_000)));

        assertThat(admitted(large, StreamRequest.head("t", "s"))).isBetween(8, 68);
    }

    /** Counts the requests that wait until one is refused. The other kind must still be admitted, and so must this one later. */
    private int admitted(StreamRequest request, StreamRequest otherKind) throws Exception {
        cluster.set(true, partition(0, 1));
        ContextInternal context = (ContextInternal) vertx.getOrCreateContext();
        StreamHost host = new StreamHost(context, 1, cluster, cluster, indexes, topic -> LogConfig.DEFAULT);
        return CompletableFuture.supplyAsync(
                        () -> {
                            List<Future<StreamReply>> replies = new ArrayList<>();
                            do {
                                replies.add(host.serve(PARTITION, 0, request));
                            } while (!replies.getLast().isComplete() && replies.size() < 100_000);
                            assertThat(replies.removeLast().result().status()).isEqualTo(Status.BUSY);
                            assertThat(host.serve(PARTITION, 0, otherKind).isComplete())
                                    .isFalse();

                            cluster.set(false, partition(0, 1));
                            host.onImage(cluster.image());
                            assertThat(replies).allMatch(it -> it.result().status() == Status.UNAVAILABLE);
                            cluster.set(true, partition(0, 1));
                            assertThat(host.serve(PARTITION, 0, request).isComplete())
                                    .isFalse();
                            return replies.size();
                        },
                        task -> context.runOnContext(here -> task.run()))
                .get();
    }

    @Test
    void aFollowerIndexesItsPartitionsWithoutARequest() throws Exception {
        cluster.set(true, partition(0, 2, 3), partition(1, 2, 1), partition(2, 3, 2), partition(3, 3, 1));
        start((node, partition, epoch, request, timeoutMs) -> Future.failedFuture("no request is expected"));

        assertThat(List.of(cluster.reads.take(), cluster.reads.take())).containsExactlyInAnyOrder(1, 3);
        assertThat(cluster.reads).isEmpty();
    }

    @Test
    void aWriteInDoubtStaysInDoubtIfItsTopicRefusesTheRetry() {
        cluster.set(true, partition(0, 2));
        DurableStreams streams = start((node, partition, epoch, request, timeoutMs) -> {
            cluster.set(false, partition(0, 2));
            return Future.succeededFuture(StreamReply.error(Status.UNKNOWN, "no reply"));
        });

        assertThat(streams.ask(APPEND.withProducer(new Producer("p", 0, 0)))
                        .await()
                        .status())
                .isEqualTo(Status.UNKNOWN);
        assertThat(streams.ask(APPEND).await().status()).isEqualTo(Status.CONFLICT);
    }

    @Test
    void anAppendWithoutAProducerIsStoredOnceIfItsReplyIsLost() {
        cluster.set(true, partition(0, 2));
        ModelPartition leader = new ModelPartition();
        leader.ask(StreamRequest.create("t", "s", StreamSettings.of("text/plain"), List.of()));
        AtomicInteger attempts = new AtomicInteger();
        DurableStreams streams = start((node, partition, epoch, request, timeoutMs) -> {
            StreamReply reply = leader.ask(request);
            leader.elect();
            return Future.succeededFuture(
                    attempts.incrementAndGet() % 2 == 0 ? reply : StreamReply.error(Status.UNKNOWN, "no reply"));
        });
        for (StreamRequest write : List.of(APPEND, APPEND, APPEND.withClose(true))) {
            assertThat(streams.write(write).await().status()).isEqualTo(Status.OK);
        }
        assertThat(texts(leader.ask(StreamRequest.read("t", "s", StreamRequest.START, 0))))
                .containsExactly("x", "x", "x");
    }

    @Test
    void aStopWaitsForTheWritesInFlightAndRejectsNewOnes() {
        cluster.set(true, partition(0, 2));
        Promise<StreamReply> reply = Promise.promise();
        DurableStreams streams = start((node, partition, epoch, request, timeoutMs) -> reply.future());
        Future<StreamReply> inFlight = streams.write(APPEND);
        Future<Void> drained = streams.drain();
        assertThat(streams.write(APPEND).await().status()).isEqualTo(Status.UNAVAILABLE);
        assertThat(drained.isComplete()).isFalse();
        reply.complete(StreamReply.error(Status.CLOSED, "the stream is closed"));
        drained.await();
        assertThat(inFlight.await().status()).isEqualTo(Status.CLOSED);
    }

    @Test
    void aNodeWithoutItsLeaseDoesNotSayThatATopicIsMissing() {
        DurableStreams streams =
                start((node, partition, epoch, request, timeoutMs) -> Future.failedFuture("no request is expected"));
        assertThat(streams.ask(APPEND).await().status()).isEqualTo(Status.NOT_FOUND);
        cluster.hasLease = false;
        assertThat(streams.ask(APPEND).await().status()).isEqualTo(Status.UNAVAILABLE);
    }

    @Test
    void aLeaderWithoutItsLeaseDoesNotSayThatACachedStreamIsMissing() {
        cluster.set(true, partition(0, 1, 2));
        cluster.isEmpty = true;
        DurableStreams streams =
                start((node, partition, epoch, request, timeoutMs) -> Future.failedFuture("no request is expected"));
        Supplier<Status> head = () -> streams.serve(PARTITION, 0, StreamRequest.head("t", "s"))
                .await()
                .status();
        assertThat(head.get()).isEqualTo(Status.NOT_FOUND);
        cluster.hasLease = false;
        assertThat(streams.serve(PARTITION, 0, StreamRequest.delete("t", "s"))
                        .await()
                        .status())
                .isEqualTo(Status.UNAVAILABLE);
        assertThat(head.get()).isEqualTo(Status.UNAVAILABLE);
    }

    private DurableStreams start(DurableStreams.Leaders leaders) {
        return new DurableStreams(
                vertx,
                new DurableStreams.Dependencies(
                        1,
                        cluster,
                        cluster,
                        indexes,
                        leaders,
                        false,
                        1,
                        topic -> LogConfig.DEFAULT,
                        (what, status) -> {}));
    }

    /** The first replica leads. */
    private static PartitionImage partition(int index, Integer... replicas) {
        List<Integer> all = List.of(replicas);
        return new PartitionImage(index, all, all, List.of(), List.of(), List.of(), List.of(), replicas[0], 0, 0);
    }

    private static final class Cluster implements LogShards, MetadataView {
        private final BlockingQueue<Integer> reads = new LinkedBlockingQueue<>();
        private volatile ClusterImage image = ClusterImage.empty("a");
        private volatile boolean hasLease = true;

        /** Makes the logs report offset 0. As in a shard, that needs the lease. */
        private volatile boolean isEmpty;

        void set(boolean hasStreams, PartitionImage... partitions) {
            ClusterImage last = image;
            Map<String, String> configs = Map.of(StreamTopics.KEY, Boolean.toString(hasStreams));
            image = new ClusterImage(
                    last.clusterId(),
                    last.version() + 1,
                    last.controllerId(),
                    Map.of("t", new TopicImage("t", Uuid.ONE_UUID, List.of(partitions), configs)),
                    Map.of(Uuid.ONE_UUID, "t"),
                    last.brokers(),
                    last.brokerConfigs(),
                    last.groupConfigs(),
                    last.clientMetricsConfigs(),
                    last.features(),
                    last.nextProducerId(),
                    last.access());
        }

        @Override
        public Lease lease() {
            return hasLease ? Lease.HELD : Lease.LOST;
        }

        @Override
        @SuppressWarnings("unchecked")
        public <R> Future<R> ask(PartitionKey partition, LogRequest<R> request) {
            if (isEmpty && request instanceof ListOffsets) {
                Errors error = hasLease ? Errors.NONE : Errors.NOT_LEADER_OR_FOLLOWER;
                return Future.succeededFuture(
                        (R) new ListOffsets.Reply(List.of(new ListOffsets.Result(error, 0, 0, 0))));
            }
            if (request instanceof ConfirmLeader) {
                return Future.succeededFuture((R) Optional.empty());
            }
            if (request instanceof Read) {
                reads.add(partition.partition());
            }
            return Promise.<R>promise().future();
        }

        @Override
        public Future<Map<Integer, List<DescribePartitions.Reply>>> describe() {
            return Future.succeededFuture(Map.of());
        }

        @Override
        public ClusterImage image() {
            return image;
        }

        @Override
        public void onChange(Consumer<ClusterImage> listener) {}
    }
}
