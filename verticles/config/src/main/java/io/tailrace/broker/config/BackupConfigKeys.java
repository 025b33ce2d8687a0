// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.broker.backup.BackupConfig;
import io.tailrace.broker.store.Secrets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The keys of the backup. */
public final class BackupConfigKeys {

    private static final StoreConfigKeys STORE = new StoreConfigKeys(
            "backup", "Where the cluster keeps a continuous backup; the same place on all nodes. Empty: no backup.");

    static final Key<Optional<String>> SECRET = Key.password(
            "backup.secret",
            "text of " + StoreConfigKeys.MIN_SECRET_LENGTH + " characters or more",
            "Encrypts the backup; the same on all nodes. Keep a copy elsewhere: no restore is possible without it.");

    static final Key<Optional<String>> PREVIOUS = Key.password(
            "backup.previous.secrets",
            "secrets, one on each line",
            "The secrets that backup.secret replaces. Points continue during the rolling restart, and earlier ones stay readable.");

    static final Key<Long> INTERVAL =
            Key.number("backup.interval.ms", 5_000, 10, "milliseconds", "The time between two points of the backup.");

    static final Key<Long> RETENTION = Key.number(
            "backup.retention.ms",
            604_800_000,
            1_000,
            "milliseconds",
            "How far back the cluster can be restored. Older points are deleted, but never the newest.");

    static final Key<Long> TIMEOUT = Key.number(
            "backup.request.timeout.ms",
            20_000,
            1,
            "milliseconds",
            "A request to the backup's store fails when it makes no progress for this time.");

    static final Key<Long> PARTITION_WAIT = Key.number(
            "backup.partition.wait.ms",
            30_000,
            0,
            "milliseconds",
            "How long points wait for a partition that cannot be copied. Partial points then continue without it.");
    static final Key<Long> VERIFY_INTERVAL = Key.number(
            "backup.verify.interval.ms",
            86_400_000,
            10,
            "milliseconds",
            "How often the controller reads the whole backup back, and replaces damaged objects.");
    static final Key<Long> VERIFY_RATE = Key.number(
            "backup.verify.bytes.per.second",
            16 << 20,
            1_024,
            "bytes",
            "The maximum rate at which the controller reads the backup back.");
    static final Key<Optional<String>> SPOOL_DIR = Key.optional(
            "backup.spool.dir",
            "a directory",
            "Holds one object of up to 128 MiB on its way to a bucket; best on another file system than the logs. Empty: beside the metadata log.");

    static final List<Key<?>> KEYS = STORE.with(
            SECRET, PREVIOUS, INTERVAL, RETENTION, TIMEOUT, PARTITION_WAIT, VERIFY_INTERVAL, VERIFY_RATE, SPOOL_DIR);

    private BackupConfigKeys() {}

    /** Empty if the node makes no backup. */
    public static Optional<BackupConfig> of(BrokerConfig config) {
        return from(StoreConfigKeys.settingsOf(config), config.storage());
    }

    /** Returns the directory for objects on their way to a bucket. */
    public static Path spool(BrokerConfig config) {
        return Optional.ofNullable(config.explicit().get(SPOOL_DIR.name()))
                .filter(dir -> !dir.isBlank())
                .map(Path::of)
                .orElse(config.metadata().dir());
    }

    static Optional<BackupConfig> from(Settings settings, StorageConfig storage) {
        if (settings.get(STORE.to).isEmpty()) {
            return Optional.empty();
        }
        String secret = settings.get(SECRET).orElse("");
        if (secret.length() < StoreConfigKeys.MIN_SECRET_LENGTH) {
            settings.problem("backup.to needs a backup.secret of " + StoreConfigKeys.MIN_SECRET_LENGTH
                    + " characters or more, such as the output of: openssl rand -hex 24");
        }
        Secrets secrets = new Secrets(Optional.of(secret), StoreConfigKeys.lines(settings.get(PREVIOUS)));
        long intervalMs = settings.get(INTERVAL);
        long retentionMs = settings.get(RETENTION);
        long timeoutMs = settings.get(TIMEOUT);
        long partitionWaitMs = settings.get(PARTITION_WAIT);
        long verifyIntervalMs = settings.get(VERIFY_INTERVAL);
        long verifyRate = settings.get(VERIFY_RATE);
        settings.get(SPOOL_DIR)
                .filter(dir -> !Files.isDirectory(Path.of(dir)))
                .ifPresent(dir -> settings.problem("backup.spool.dir = " + dir + ": there is no such directory"));
        return STORE.address(settings, storage)
                .map(address -> new BackupConfig(
                        address,
                        secrets,
                        intervalMs,
                        retentionMs,
                        timeoutMs,
                        partitionWaitMs,
                        verifyIntervalMs,
                        verifyRate));
    }
}
