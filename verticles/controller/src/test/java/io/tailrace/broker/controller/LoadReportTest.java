// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ControllerReply.HeartbeatTaken;
import io.tailrace.cluster.metadata.LogPosition;
import io.tailrace.cluster.metadata.NodeLoad;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.support.Eventually;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The state of its disks that a node reports with its heartbeats. */
@ExtendWith(VertxExtension.class)
class LoadReportTest {

    private static final int PARTITIONS = 2_500;
    private static final long BYTES = 1_000_000;
    private static final HeartbeatTaken TAKEN = new HeartbeatTaken(Outcome.ok(), true, false, false);
    private static final HeartbeatTaken BY_ANOTHER_CONTROLLER =
            new HeartbeatTaken(Outcome.ok(), true, false, false, true, Optional.empty(), List.of(), 0, 0);

    private final MetadataPublisher images = new MetadataPublisher();
    private Context context;

    @Test
    void reportsAllPartitionsOnceAndAgainToANewController(Vertx vertx) throws Exception {
        TestController controller = new TestController();
        controller.join(1, new Uuid(1, 1));
        TopicImage topic = controller.createTopic("t", PARTITIONS, List.of(1), Map.of());
        images.publish(new LogPosition(1, 1), controller.image());
        Bus bus = new Bus(vertx, 1, 1);
        vertx.deployVerticle(new Shard(bus, topic)).await(30, TimeUnit.SECONDS);
        LoadReport report = new LoadReport(bus, images, 1, 50);
        context = vertx.getOrCreateContext();
        assertThat(on(report::next).isComplete()).isFalse();
        long timer = on(() -> report.start(vertx));
        for (int controllers = 0; controllers < 2; controllers++) {
            Eventually.await().atMost(60, TimeUnit.SECONDS).until(() -> on(() -> report.answered(TAKEN)));
            NodeLoad first = on(report::next);
            assertThat(first.fromStart()).isEqualTo(controllers > 0);
            assertThat(first.isComplete()).isFalse();
            assertThat(first.usedBytes()).isEqualTo(PARTITIONS * BYTES);
            assertThat(first.freeBytes()).isEqualTo(950);
            assertThat(on(() -> report.answered(TAKEN))).isTrue();
            NodeLoad second = on(report::next);
            assertThat(second.isComplete()).isTrue();
            assertThat(first.led().size() + second.led().size()).isEqualTo(PARTITIONS);
            assertThat(first.led().getFirst().bytes()).isBetween(BYTES, BYTES + BYTES / 16);
            assertThat(on(() -> report.answered(TAKEN))).isFalse();
            assertThat(on(report::next).led()).isEmpty();
            assertThat(on(() -> report.answered(BY_ANOTHER_CONTROLLER))).isTrue();
        }
        vertx.cancelTimer(timer);
    }

    /** On the one context that the report belongs to. */
    private <T> T on(Supplier<T> work) throws Exception {
        Promise<T> done = Promise.promise();
        context.runOnContext(any -> done.complete(work.get()));
        return done.future().await(30, TimeUnit.SECONDS);
    }

    /** Holds the topic, on a disk of two directories. */
    private static final class Shard extends VerticleBase {

        private final Bus bus;
        private final TopicImage topic;

        Shard(Bus bus, TopicImage topic) {
            this.bus = bus;
            this.topic = topic;
        }

        @Override
        public Future<?> start() {
            Replies replies = new Replies();
            return bus.serveLog(0, call -> {
                        replies.reply(call, described());
                        replies.flush();
                    })
                    .completion();
        }

        private DescribePartitions.Reply described() {
            return new DescribePartitions.Reply(
                    List.of(
                            new DescribePartitions.Directory("/a", Errors.NONE, 5_000, 1_000),
                            new DescribePartitions.Directory("/b", Errors.NONE, 5_000, 1_000),
                            new DescribePartitions.Directory("/lost", Errors.KAFKA_STORAGE_ERROR, -1, -1)),
                    IntStream.range(0, PARTITIONS)
                            .mapToObj(it -> new DescribePartitions.Partition(
                                    PartitionKey.of(topic, it), "t", "/a", BYTES, 0, 0, 0, Optional.empty()))
                            .toList());
        }
    }
}
