// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.Secrets;
import io.tailrace.broker.store.StoreAddress;
import io.tailrace.broker.store.StoreKey;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.LogConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** The real {@link BackupDriver} on model logs. Listings and sweeps run at once, and the test steps through the verification. */
final class ModelCluster implements BackupDriver.Host {

    static final long INTERVAL_MS = 5_000;
    static final long PARTITION_WAIT_MS = 30_000;
    static final StoreKey KEY = new StoreKey(new byte[32]);

    final ModelLogs logs;
    final Map<String, String> metadata = new TreeMap<>();

    /** The contents of the logs at the last cut. */
    Map<PartitionKey, ModelLogs.Expected> atCut = Map.of();

    BackupState state = BackupState.STARTING;
    long deleteRetentionMs = 86_400_000;
    long tombstoneHoldMs;

    /** The part of the wall clock's time that the steady clock has not followed. */
    long clockStepMs;

    private final ObjectStore store;
    private final Random random;
    private final BackupRun.Dependencies dependencies;
    private BackupDriver driver;
    private VerifyPass pass;

    ModelCluster(ModelLogs logs, ObjectStore store, Random random, LongSupplier clock, long retentionMs) {
        this(logs, store, random, clock, retentionMs, 500);
    }

    ModelCluster(
            ModelLogs logs, ObjectStore store, Random random, LongSupplier clock, long retentionMs, long slackBytes) {
        this.logs = logs;
        this.store = store;
        this.random = random;
        this.dependencies = new BackupRun.Dependencies(
                rules(retentionMs, PARTITION_WAIT_MS),
                this::ask,
                this::logConfig,
                clock,
                () -> clock.getAsLong() - clockStepMs,
                slackBytes);
        restart();
    }

    static BackupConfig rules(long retentionMs, long partitionWaitMs) {
        return new BackupConfig(
                new StoreAddress.InDirectory(Path.of("unused")),
                Secrets.of(Optional.empty()),
                INTERVAL_MS,
                retentionMs,
                1,
                partitionWaitMs,
                60_000,
                1);
    }

    private LogConfig logConfig(Map<String, String> own) {
        Map<String, String> all = new HashMap<>(own);
        all.put("delete.retention.ms", Long.toString(deleteRetentionMs));
        return LogConfig.from(all);
    }

    private Map<Integer, BackupCall> ask(Map<Integer, ? extends BackupCall> calls, long timeoutMs) {
        Map<Integer, BackupCall> responses = new TreeMap<>();
        calls.forEach((node, call) -> responses.put(
                node,
                new ExtentCopier(folder(), logs, random, () -> true, 500)
                        .copy((BackupCall.UploadRanges) call)
                        .withHold(tombstoneHoldMs)));
        return responses;
    }

    /** Forgets all that is not in the metadata or in the store. */
    void restart() {
        state = BackupState.STARTING;
        pass = null;
        driver = new BackupDriver(this, dependencies, Runnable::run, random, reported -> state = reported);
    }

    /** Returns why there is no new point; empty if there is one. */
    String attempt() {
        try {
            return driver.attempt();
        } catch (IOException failed) {
            state = driver.failed(state, failed.getMessage());
            return failed.getMessage();
        }
    }

    /** Reads up to this many objects back. */
    void verify(int objects) {
        for (int i = 0; i < objects && pass != null; i++) {
            try {
                pass = pass.step(bytes -> {}) ? pass : null;
            } catch (IOException repeatedByTheNextStep) {
                return;
            }
        }
    }

    BackupFolder folder() {
        return folder(metadata.get(BackupFolder.ID_SETTING));
    }

    RestorePoint newestPoint() throws IOException {
        return folder().readNewest(RestorePoint.complete(folder().points()), (point, damage) -> {})
                .orElseThrow();
    }

    /** Returns the records of a topic in the newest point. */
    List<ModelLogs.Entry> restore(String topic) throws IOException {
        PartitionCopy copy = newestPoint().catalog().copies().get(logs.key(topic));
        List<ModelLogs.Entry> found = new ArrayList<>();
        RestoredBatches.read(folder(), copy, batches -> found.addAll(ModelLogs.entries(batches)));
        return found;
    }

    @Override
    public BackupSettings settings() {
        return new BackupSettings(new TreeMap<>(metadata));
    }

    @Override
    public void change(Map<String, String> changes) {
        metadata.putAll(changes);
        metadata.values().removeIf(String::isEmpty);
    }

    @Override
    public BackupFolder folder(String id) {
        return new BackupFolder(store, id + "-00000000", KEY);
    }

    @Override
    public ClusterCut cut(boolean acceptsPartial) {
        atCut = logs.expected();
        return logs.cut();
    }

    @Override
    public void start(VerifyPass begun) {
        pass = begun;
    }

    @Override
    public void onSweepFailed(String reason) {
        if (!reason.contains("lost") && !reason.contains("no response")) {
            throw new AssertionError(reason);
        }
    }
}
