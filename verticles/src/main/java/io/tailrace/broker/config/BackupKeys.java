// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.broker.backup.BackupRules;
import io.tailrace.broker.backup.store.AwsRole;
import io.tailrace.broker.backup.store.S3Login;
import io.tailrace.broker.backup.store.StoreAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The keys of the backup. */
public final class BackupKeys {

    private static final int SHORTEST_SECRET = 16;
    private static final Pattern BUCKET = Pattern.compile("(?i)s3://([a-z0-9._-]+)(?:/+(.*?))?/*");

    static final Key<Optional<String>> TO = Key.optional(
            "backup.to",
            "a directory, or s3://BUCKET/PREFIX",
            "Where the cluster keeps a continuous backup; the same place on all nodes. Empty: no backup.");

    static final Key<Optional<String>> SECRET = Key.password(
            "backup.secret",
            "text of " + SHORTEST_SECRET + " characters or more",
            "Encrypts the backup; the same on all nodes. Keep a copy elsewhere: no restore is possible without it.");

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
    static final Key<Optional<String>> ENDPOINT = Key.matching(
            "backup.s3.endpoint",
            "(https?://[A-Za-z0-9.:\\[\\]-]+/?)?",
            "https://HOST or http://HOST, with or without a port",
            "The server that has the bucket. Required for a bucket, also with AWS.");

    static final Key<String> REGION =
            Key.text("backup.s3.region", "us-east-1", "the name of a region", "The region of the bucket.");

    static final Key<Optional<String>> KEY_ID = Key.optional(
            "backup.s3.access.key.id",
            "any text",
            "Logs in to the bucket. Empty: backup.s3.credentials.file, else the key or role that AWS's variables name.");

    static final Key<Optional<String>> SECRET_KEY =
            Key.password("backup.s3.secret.access.key", "The secret of backup.s3.access.key.id.");

    static final Key<Optional<String>> CREDENTIALS_FILE = Key.optional(
            "backup.s3.credentials.file",
            "a file",
            "Credentials in AWS's format, profile default. Read for each request, so another program can renew them.");

    static final Key<Boolean> INSTANCE_ROLE = Key.flag(
            "backup.s3.instance.role",
            false,
            "Without other credentials, gets those of the EC2 instance's role from its metadata service.");

    static final List<Key<?>> KEYS = List.of(
            TO,
            SECRET,
            INTERVAL,
            RETENTION,
            TIMEOUT,
            PARTITION_WAIT,
            VERIFY_INTERVAL,
            VERIFY_RATE,
            SPOOL_DIR,
            ENDPOINT,
            REGION,
            KEY_ID,
            SECRET_KEY,
            CREDENTIALS_FILE,
            INSTANCE_ROLE);

    private BackupKeys() {}

    /** Empty if the node makes no backup. */
    public static Optional<BackupRules> of(BrokerConfig config) {
        Settings checkedBefore = new Settings(name ->
                Optional.ofNullable(config.explicit().get(name)).map(value -> new Settings.Origin(value, "the node")));
        return from(checkedBefore, config.storage());
    }

    /** Returns the directory for objects on their way to a bucket. */
    public static Path spool(BrokerConfig config) {
        return Optional.ofNullable(config.explicit().get(SPOOL_DIR.name()))
                .filter(dir -> !dir.isBlank())
                .map(Path::of)
                .orElse(config.metadata().dir());
    }

    static Optional<BackupRules> from(Settings settings, StorageConfig storage) {
        Optional<String> to = settings.get(TO);
        if (to.isEmpty()) {
            return Optional.empty();
        }
        String secret = settings.get(SECRET).orElse("");
        if (secret.length() < SHORTEST_SECRET) {
            settings.problem("backup.to needs a backup.secret of " + SHORTEST_SECRET
                    + " characters or more, such as the output of: openssl rand -hex 24");
        }
        long intervalMs = settings.get(INTERVAL);
        long retentionMs = settings.get(RETENTION);
        long timeoutMs = settings.get(TIMEOUT);
        long partitionWaitMs = settings.get(PARTITION_WAIT);
        long verifyIntervalMs = settings.get(VERIFY_INTERVAL);
        long verifyRate = settings.get(VERIFY_RATE);
        settings.get(SPOOL_DIR)
                .filter(dir -> !Files.isDirectory(Path.of(dir)))
                .ifPresent(dir -> settings.problem("backup.spool.dir = " + dir + ": there is no such directory"));
        return (to.get().contains("://") ? bucket(to.get(), settings) : directory(to.get(), settings, storage))
                .map(address -> new BackupRules(
                        address,
                        secret,
                        intervalMs,
                        retentionMs,
                        timeoutMs,
                        partitionWaitMs,
                        verifyIntervalMs,
                        verifyRate));
    }

    private static Optional<StoreAddress> directory(String to, Settings settings, StorageConfig storage) {
        Path root = Path.of(to).toAbsolutePath().normalize();
        if (storage.dirs().stream().anyMatch(root::startsWith)) {
            settings.problem("backup.to = " + to + " is inside log.dirs; choose a directory on another disk");
        }
        return Optional.of(new StoreAddress.InDirectory(root));
    }

    private static Optional<StoreAddress> bucket(String to, Settings settings) {
        Matcher parts = BUCKET.matcher(to);
        if (!parts.matches()) {
            settings.problem("backup.to = " + to + ": must be " + TO.allowed());
            return Optional.empty();
        }
        String region = settings.get(REGION);
        Optional<String> endpoint = settings.get(ENDPOINT).map(it -> it.replaceFirst("/$", ""));
        if (endpoint.isEmpty()) {
            settings.problem(
                    "backup.to = " + to + " needs backup.s3.endpoint, such as https://s3." + region + ".amazonaws.com");
            return Optional.empty();
        }
        String prefix = parts.group(2) == null || parts.group(2).isEmpty() ? "" : parts.group(2) + "/";
        try {
            URI server = new URI(endpoint.get()).parseServerAuthority();
            return Optional.of(new StoreAddress.InBucket(
                    server, region, parts.group(1), prefix, login(settings), role(settings, region)));
        } catch (URISyntaxException malformed) {
            settings.problem("backup.s3.endpoint = " + endpoint.get() + ": must be " + ENDPOINT.allowed());
            return Optional.empty();
        }
    }

    private static Optional<AwsRole> role(Settings settings, String region) {
        return AwsRole.find(System.getenv(), region, settings.get(INSTANCE_ROLE))
                .filter(it -> settings.get(KEY_ID).isEmpty()
                        && settings.get(CREDENTIALS_FILE).isEmpty());
    }

    private static S3Login.Source login(Settings settings) {
        Optional<String> keyId = settings.get(KEY_ID);
        Optional<String> secretKey = settings.get(SECRET_KEY);
        Optional<String> file = settings.get(CREDENTIALS_FILE);
        if (keyId.isPresent() != secretKey.isPresent()) {
            settings.problem("set both " + KEY_ID.name() + " and " + SECRET_KEY.name() + ", or neither");
        } else if (keyId.isPresent()) {
            S3Login login = new S3Login(keyId.get(), secretKey.orElseThrow(), "");
            return () -> login;
        }
        return () ->
                file.isPresent() ? S3Login.fromFile(Path.of(file.get())) : S3Login.fromEnvironment(System.getenv());
    }
}
