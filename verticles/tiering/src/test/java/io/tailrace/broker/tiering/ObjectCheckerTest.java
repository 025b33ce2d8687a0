// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.store.DirectoryStore;
import io.tailrace.broker.store.Secrets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteChange;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.disk.RealDisk;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import io.vertx.junit5.VertxTestContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(VertxExtension.class)
final class ObjectCheckerTest {
    private static final Uuid STORE_ID = new Uuid(1, 2);
    private static final PartitionKey KEY = new PartitionKey(new Uuid(3, 4), "events", 0);
    private static final Secrets NO_SECRET = new Secrets(Optional.empty(), List.of());

    private record Metadata(ClusterImage image) implements MetadataView {
        @Override
        public void onChange(Consumer<ClusterImage> listener) {}
    }

    @TempDir
    private Path dir;

    private DirectoryStore store;
    private TieringSettings settings;
    private TieringDependencies dependencies;

    @BeforeEach
    void uploadObjects(Vertx vertx) throws IOException {
        store = new DirectoryStore(dir, 60_000);
        settings = new TieringSettings(null, NO_SECRET, 60_000, dir, dir, 0, 0, 60_000, 0, 0);
        dependencies = new TieringDependencies(
                1, new Bus(vertx, 1, 1), upload(10), null, null, () -> store, null, new TieringStatus(), null);
    }

    @Test
    void aCheckGetsItsTurnWhileRetentionConfirmsThePartition(Vertx vertx, VertxTestContext test) {
        withChecker(vertx, test, checker -> Future.all(checker.confirm(KEY, 1, 10, true), checker.check(KEY, 0, true))
                .onSuccess(
                        ends -> test.verify(() -> assertThat(ends.<Long>list()).containsExactly(10L, 1L))));
    }

    @Test
    void theScrubReadsManySmallObjectsInOneTick(Vertx vertx, VertxTestContext test) {
        long totalBytes = dependencies.metadata().image().remote().log(KEY.topicId(), 0).spans().stream()
                .mapToLong(RemoteSpan::bytes)
                .sum();

        withChecker(vertx, test, checker -> {
            Promise<Void> allRead = Promise.promise();
            new RemoteScrub(settings, dependencies, checker).tick();
            vertx.setPeriodic(10, timer -> {
                if (checker.verifiedBytes() >= totalBytes) {
                    vertx.cancelTimer(timer);
                    allRead.complete();
                }
            });
            return allRead.future();
        });
    }

    /** Runs the body on a context, and completes the test with its result. */
    private void withChecker(Vertx vertx, VertxTestContext test, Function<ObjectChecker, Future<?>> body) {
        vertx.runOnContext(begun -> {
            StoreThreads threads = new StoreThreads(vertx, "checks", ObjectChecker.THREADS, store, NO_SECRET);
            body.apply(new ObjectChecker(vertx, settings, dependencies, threads, new RealDisk()))
                    .eventually(threads::close)
                    .onComplete(test.succeedingThenComplete());
        });
    }

    private Metadata upload(int objects) throws IOException {
        ClusterFolder folder = new ClusterFolder(store, STORE_ID, NO_SECRET);
        folder.create();
        RemoteLog log = RemoteLog.empty(2, 0);
        for (int i = 0; i < objects; i++) {
            RemoteChange.Add add = Uploads.oneRecord(folder, LogFolder.of(KEY, log), log, 100, dir.resolve("segment"));
            log = log.append(add.object(), add.lastEpoch());
        }
        ClusterImage empty = ClusterImage.empty("cluster");
        TopicImage topic =
                new TopicImage("events", KEY.topicId(), List.of(PartitionImage.created(0, List.of(1))), Map.of());
        return new Metadata(new ClusterImage(
                "cluster",
                1,
                1,
                Map.of(topic.name(), topic),
                Map.of(topic.id(), topic.name()),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                0,
                empty.access(),
                new RemoteImage(Optional.of(STORE_ID), Map.of(KEY.topicId(), Map.of(0, log)))));
    }
}
