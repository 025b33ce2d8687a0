// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.Deadlines;
import io.tailrace.broker.tiering.ClusterFolder.Located;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.disk.Disk;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes missing or damaged objects again. Each replica tries its own log. The leader then asks the other replicas, and
 * last reads the backup. Use it from one Vert.x context.
 */
final class ObjectRepair {
    private static final Logger LOG = LoggerFactory.getLogger(ObjectRepair.class);

    private final TieringDependencies dependencies;
    private final StoreThreads threads;
    private final Disk disk;
    private final Path spool;
    private final TieredPeers peers;

    /** Repairs from the backup run one after the other, because each holds a whole batch on the heap. */
    private Future<?> lastFromBackup = Future.succeededFuture();

    private @Nullable Future<Boolean> storeSearch;

    ObjectRepair(
            Vertx vertx, TieringSettings settings, TieringDependencies dependencies, StoreThreads threads, Disk disk) {
        this.dependencies = dependencies;
        this.threads = threads;
        this.disk = disk;
        this.spool = settings.cacheDirectory().resolve("remote-block-repair.tmp");
        this.peers = new TieredPeers(vertx, dependencies, this::serve);
    }

    TieredPeers peers() {
        return peers;
    }

    /** Returns empty if the object is written, and otherwise the damage with the reasons. The result always succeeds. */
    Future<Optional<String>> repair(PartitionKey key, RemoteLog log, Located object, String damage, boolean isLeading) {
        Set<String> failures = new LinkedHashSet<>();
        Future<String> source = Future.succeededFuture("");
        source = orElse(source, "this node's log", failures, () -> fromLog(key, log, object));
        if (isLeading) {
            var call = new TieredPeers.RewriteObject(
                    key, log.generation(), object.span().endOffset() - 1);
            source = orElse(
                    source,
                    "another replica",
                    failures,
                    () -> peers.rewrite(call, object.span().bytes()));
            source = orElse(source, "the backup", failures, () -> fromBackup(key, log, object));
        }
        return source.map(name -> {
            if (name.isEmpty()) {
                return Optional.of(
                        failures.isEmpty()
                                ? damage
                                : damage + ", and cannot be uploaded again: " + String.join("; ", failures));
            }
            LOG.warn("{}: {}; it has been uploaded again from {}", key.topicPartition(), damage, name);
            return Optional.empty();
        });
    }

    /** Tries a source unless an earlier one has succeeded. Returns the name of the one that has, or an empty string. */
    private static Future<String> orElse(
            Future<String> earlier, String name, Set<String> failures, Supplier<Future<Boolean>> attempt) {
        return earlier.compose(source -> source.isEmpty()
                        ? attempt.get().map(isWritten -> isWritten ? name : "")
                        : Future.succeededFuture(source))
                .otherwise(cause -> {
                    failures.add(Deadlines.reason(cause));
                    return "";
                });
    }

    private Future<Boolean> fromLog(PartitionKey key, RemoteLog log, Located object) {
        return new LocalBatches(dependencies, key, object.span())
                .use(reads -> inStore(folder -> {
                    new ObjectWriter(folder, LogFolder.of(key, log), dependencies::yieldToSyncs).rewrite(object, reads);
                    dependencies.status().uploaded(object.span().bytes());
                    return true;
                }));
    }

    private Future<Boolean> fromBackup(PartitionKey key, RemoteLog log, Located object) {
        Future<Boolean> result = lastFromBackup.transform(previous -> inStore(folder -> {
            boolean isWritten = new BackupRewrite(folder, key, log, object).run(dependencies, disk, spool);
            dependencies.status().uploaded(isWritten ? object.span().bytes() : 0);
            return isWritten;
        }));
        lastFromBackup = result;
        return result;
    }

    private Future<Boolean> serve(TieredPeers.Call call) {
        if (dependencies.metadata().image().remote().storeId().isEmpty()) {
            return Future.succeededFuture(false);
        }
        return switch (call) {
            case TieredPeers.FindStore it -> findStore();
            case TieredPeers.RewriteObject it -> rewrite(it.partition(), it.generation(), it.offset());
        };
    }

    /** Keeps a search that is running or has succeeded. The status reports a failure, because the node checks too. */
    private Future<Boolean> findStore() {
        if (storeSearch == null || storeSearch.failed()) {
            storeSearch = inStore(folder -> {
                folder.check();
                return true;
            });
        }
        return storeSearch;
    }

    private Future<Boolean> rewrite(PartitionKey key, long generation, long offset) {
        RemoteLog log = dependencies.metadata().image().remote().log(key.topicId(), key.partition());
        if (log == null || log.generation() != generation || offset < log.startOffset() || offset >= log.endOffset()) {
            return Future.succeededFuture(false);
        }
        return inStore(folder -> {
                    folder.check();
                    return folder.locate(LogFolder.of(key, log), log, offset);
                })
                .compose(object -> {
                    RemoteSpan span = object.span();
                    return span.isGroup() ? Future.succeededFuture(false) : fromLog(key, log, object);
                })
                .onFailure(cause ->
                        dependencies.status().failed(TieringStatus.Operation.CHECK, key.topicPartition(), cause));
    }

    private <T> Future<T> inStore(StoreThreads.Task<T> task) {
        return threads.run(dependencies.metadata().image().remote().storeId().orElseThrow(), task);
    }
}
