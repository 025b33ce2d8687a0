// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.client.RecordFormat.strings;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Producer;
import io.tailrace.client.ShareGroup;
import io.tailrace.client.SharedRecord;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.Eventually;
import io.tailrace.support.TestOptions;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three workers handle 20,000 jobs on three nodes. Some jobs take longer than their lock. */
@Tag("share-groups")
@RunsAlone
class ShareWorkersIT {
    private static final int JOBS = 20_000;
    private static final int SLOTS = 64;
    private static final Duration LOCK = Duration.ofSeconds(3);
    private static final Duration TIMEOUT = Duration.ofSeconds(180);
    private static final String[] SETTINGS = {
        "offsets.topic.num.partitions",
        "3",
        "share.coordinator.state.topic.num.partitions",
        "3",
        "group.share.min.record.lock.duration.ms",
        "1000",
        "group.share.min.heartbeat.interval.ms",
        "500",
        "group.share.heartbeat.interval.ms",
        "500"
    };

    @TempDir
    static Path dir;

    private static ClusterProcesses cluster;
    private static Vertx vertx;
    private static TailraceClient client;

    private final AtomicIntegerArray runs = new AtomicIntegerArray(JOBS);
    private final AtomicInteger calls = new AtomicInteger();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    /** The work is slow before a restart, so that all slots are busy then. */
    private volatile int workMs;

    @BeforeAll
    static void start() throws Exception {
        cluster = ClusterProcesses.serving(dir, 3, SETTINGS);
        vertx = Vertx.vertx();
        client = connect();
    }

    @AfterAll
    static void stop() {
        BrokerFixture.await(vertx.close());
        cluster.close();
    }

    private static TailraceClient connect() {
        return TailraceClient.create(vertx, ClientOptions.of(cluster.bootstrap()));
    }

    private static <T> T get(Uni<T> result) {
        return result.await().atMost(TIMEOUT);
    }

    private void until(Callable<Boolean> condition) {
        Eventually.await().atMost(TIMEOUT).until(() -> !failures.isEmpty() || condition.call());
        assertThat(failures).isEmpty();
    }

    @Test
    void noJobRunsTwiceWhenWorkersRestart() throws Exception {
        assertThat(countRepeats("calm", false)).isZero();
    }

    /** One node is killed. At full size, the other two are also stopped in turn. */
    @Test
    void noJobIsLostWhenNodesRestartToo() throws Exception {
        System.out.println("repeated jobs with restarts of nodes: " + countRepeats("rough", true));
    }

    /** With three partitions and three groups, some leaders keep their state on another node. */
    @Test
    void aDueTimePassesBetweenNodes() {
        get(client.admin().createTopic("due", 3, 3, Map.of()));
        List<String> seen = new CopyOnWriteArrayList<>();
        for (int round = 1; round <= 2; round++) {
            String value = "round " + round;
            get(client.producer(strings(), strings())
                    .sendAll(Multi.createFrom()
                            .range(0, 3)
                            .map(partition -> new ProducerRecord<>("due", partition, "", value))));
            for (String name : List.of("a", "b", "c")) {
                client.consumer(strings(), strings())
                        .share(ShareGroup.of(name, "due").withBackoff(Duration.ofHours(1), Duration.ofHours(1)))
                        .call(SharedRecord::release)
                        .subscribe()
                        .with(job -> seen.add(job.record().value()), failures::add);
            }
            until(() -> Collections.frequency(seen, value) == 9);
            get(client.leaveGroups(TIMEOUT));
        }
        assertThat(seen).hasSize(18);
    }

    private int countRepeats(String name, boolean restartsNodes) throws Exception {
        get(client.admin().createTopic(name, 3, 3, Map.of()));
        ShareGroup group = ShareGroup.of(name, name).withLockDuration(LOCK);
        Producer<String, String> producer = client.producer(strings(), strings());
        TailraceClient[] workers = {work(group), work(group), work(group)};
        // The jobs come in three parts, so that each restart meets a backlog.
        for (int part = 0; part < workers.length; part++) {
            int first = part * JOBS / workers.length;
            workMs = 200;
            var sent = producer.sendAll(Multi.createFrom()
                            .range(first, (part + 1) * JOBS / workers.length)
                            .map(job -> new ProducerRecord<>(name, job % 3, "", job.toString())))
                    .subscribeAsCompletionStage();
            until(() -> runs.get(first + 300) > 0);
            var closed = workers[part].close(TIMEOUT).subscribeAsCompletionStage();
            if (restartsNodes && (part == 1 || TestOptions.isFull())) {
                if (part == 1) {
                    cluster.kill(part + 1);
                } else {
                    cluster.stop(part + 1);
                }
                workMs = 5;
                cluster.start(part + 1, SETTINGS);
                until(() -> get(client.admin().topic(name)).partitions().stream()
                        .allMatch(it -> it.isr().size() == 3));
            }
            workMs = 5;
            sent.join();
            closed.join();
            workers[part] = work(group);
        }
        until(() -> get(client.admin().lag(group)).values().stream().allMatch(lag -> lag == 0));
        for (TailraceClient worker : workers) {
            get(worker.close(TIMEOUT));
        }
        assertThat(IntStream.range(0, JOBS).filter(job -> runs.get(job) == 0))
                .as("lost jobs")
                .isEmpty();
        assertThat(failures).isEmpty();
        return calls.get() - JOBS;
    }

    private TailraceClient work(ShareGroup group) {
        TailraceClient worker = connect();
        worker.consumer(strings(), strings())
                .process(group)
                .blocking(record -> {
                    int job = Integer.parseInt(record.value());
                    calls.incrementAndGet();
                    Thread.sleep(job % 500 == 250 ? LOCK.toMillis() + 500 : workMs);
                    runs.incrementAndGet(job);
                })
                .inParallel(SLOTS)
                .run()
                .subscribe()
                .with(ended -> {}, failures::add);
        return worker;
    }
}
