// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.log.SetAside;
import io.tailrace.log.disk.StorageException;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Gives a {@link Shard} its thread, and starts and stops it there.
 *
 * <p>Deploy it with {@link #options}, which gives it a worker context with one thread. File I/O may block that thread;
 * event loops never wait for it.
 */
public final class PartitionLogVerticle extends VerticleBase {

    private final int number;
    private final ShardSettings settings;
    private final ShardDependencies deps;
    private Shard shard;

    @SuppressWarnings("NullAway.Init") // the fields of a verticle are set by start
    public PartitionLogVerticle(int number, ShardSettings settings, ShardDependencies deps) {
        this.number = number;
        this.settings = settings;
        this.deps = deps;
    }

    /** The options for deploying a shard. */
    public static DeploymentOptions options(int shard) {
        return new DeploymentOptions()
                .setThreadingModel(ThreadingModel.WORKER)
                .setWorkerPoolName("tailrace-log-" + shard)
                .setWorkerPoolSize(1);
    }

    /** The context of the shard's thread, for other verticles that run there; null before the start. */
    public Context context() {
        return context;
    }

    /** Returns the partitions whose logs are known to be corrupt. Any thread may call this after the start. */
    public Set<TopicPartition> corruptLogs() {
        return shard.corruptLogs();
    }

    /** Returns the partitions whose log is lost here, with the nodes for which each waits. Any thread may call this. */
    public Map<TopicPartition, List<Integer>> lostLogs() {
        return shard.lostLogs();
    }

    List<SetAside> setAside() {
        return shard.setAside();
    }

    /** Returns the log directories that this shard has taken offline. Any thread may call this. */
    public Map<Path, StorageException> offlineDirectories() {
        return shard.offlineDirectories();
    }

    @Override
    public Future<?> start() {
        shard = new Shard(context, number, settings, deps, () -> System.currentTimeMillis());
        return shard.start();
    }

    @Override
    public Future<?> stop() {
        return shard.stop();
    }
}
