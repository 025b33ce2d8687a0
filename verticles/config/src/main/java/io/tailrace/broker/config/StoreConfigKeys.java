// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.broker.store.AwsRole;
import io.tailrace.broker.store.S3Login;
import io.tailrace.broker.store.StoreAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The configuration keys for the address and the credentials of an object store. The backup and tiered storage each
 * have an instance with their own prefix.
 */
final class StoreConfigKeys {
    static final int MIN_SECRET_LENGTH = 16;

    private static final Pattern BUCKET = Pattern.compile("(?i)s3://([a-z0-9._-]+)(?:/+(.*?))?/*");

    final Key<Optional<String>> to;

    /** The prefix of the bucket's keys. */
    private final String s3;

    private final Key<Optional<String>> endpoint;
    private final Key<String> region;
    private final Key<Optional<String>> keyId;
    private final Key<Optional<String>> secretKey;
    private final Key<Optional<String>> credentialsFile;
    private final Key<Boolean> instanceRole;

    /** @param doc the documentation of the key {@code <prefix>.to}, which holds the store's address */
    StoreConfigKeys(String prefix, String doc) {
        s3 = prefix + ".s3.";
        to = Key.optional(prefix + ".to", "a directory, or s3://BUCKET/PREFIX", doc);
        endpoint = Key.matching(
                s3 + "endpoint",
                "(https?://[A-Za-z0-9.:\\[\\]-]+/?)?",
                "https://HOST or http://HOST, with or without a port",
                "The server that has the bucket. Required for a bucket, also with AWS.");
        region = Key.text(s3 + "region", "us-east-1", "the name of a region", "The region of the bucket.");
        keyId = Key.optional(
                s3 + "access.key.id",
                "any text",
                "Logs in to the bucket. Empty: " + s3
                        + "credentials.file, else the key or role that AWS's variables name.");
        secretKey = Key.password(s3 + "secret.access.key", "The secret of " + keyId.name() + ".");
        credentialsFile = Key.optional(
                s3 + "credentials.file",
                "a file",
                "Credentials in AWS's format, profile default. Read for each request, so another program can renew them.");
        instanceRole = Key.flag(
                s3 + "instance.role",
                false,
                "Without other credentials, gets those of the EC2 instance's role from its metadata service.");
    }

    /**
     * Returns all keys in the order of the documentation: the store's address, the caller's own keys, and the S3 keys.
     */
    List<Key<?>> with(Key<?>... own) {
        List<Key<?>> all = new ArrayList<>();
        all.add(to);
        all.addAll(List.of(own));
        all.addAll(List.of(endpoint, region, keyId, secretKey, credentialsFile, instanceRole));
        return List.copyOf(all);
    }

    /**
     * Returns the explicitly set values of an already validated configuration, so that further keys can be read from
     * them.
     */
    static Settings settingsOf(BrokerConfig config) {
        return new Settings(name ->
                Optional.ofNullable(config.explicit().get(name)).map(value -> new Settings.Origin(value, "the node")));
    }

    /**
     * Returns the configured address of the store. Returns empty if none is set, or if the bucket's settings are
     * invalid; that problem is reported to {@code settings}.
     */
    Optional<StoreAddress> address(Settings settings, StorageConfig storage) {
        return settings.get(to)
                .flatMap(it -> it.contains("://") ? bucket(it, settings) : directory(it, settings, storage));
    }

    private Optional<StoreAddress> directory(String value, Settings settings, StorageConfig storage) {
        Path root = Path.of(value).toAbsolutePath().normalize();
        if (storage.dirs().stream().anyMatch(root::startsWith)) {
            settings.problem(to.name() + " = " + value + " is inside log.dirs; choose a directory on another disk");
        }
        return Optional.of(new StoreAddress.InDirectory(root));
    }

    private Optional<StoreAddress> bucket(String value, Settings settings) {
        Matcher parts = BUCKET.matcher(value);
        if (!parts.matches()) {
            settings.problem(to.name() + " = " + value + ": must be " + to.allowed());
            return Optional.empty();
        }
        String regionName = settings.get(region);
        Optional<String> url = settings.get(endpoint).map(it -> it.replaceFirst("/$", ""));
        if (url.isEmpty()) {
            settings.problem(to.name() + " = " + value + " needs " + endpoint.name() + ", such as https://s3."
                    + regionName + ".amazonaws.com");
            return Optional.empty();
        }
        String prefix = parts.group(2) == null || parts.group(2).isEmpty() ? "" : parts.group(2) + "/";
        try {
            URI server = new URI(url.get()).parseServerAuthority();
            return Optional.of(new StoreAddress.InBucket(
                    server, regionName, parts.group(1), prefix, login(settings), role(settings, regionName)));
        } catch (URISyntaxException malformed) {
            settings.problem(endpoint.name() + " = " + url.get() + ": must be " + endpoint.allowed());
            return Optional.empty();
        }
    }

    private Optional<AwsRole> role(Settings settings, String regionName) {
        return AwsRole.find(System.getenv(), regionName, settings.get(instanceRole))
                .filter(it -> settings.get(keyId).isEmpty()
                        && settings.get(credentialsFile).isEmpty());
    }

    private S3Login.Source login(Settings settings) {
        Optional<String> id = settings.get(keyId);
        Optional<String> secret = settings.get(secretKey);
        Optional<String> file = settings.get(credentialsFile);
        if (id.isPresent() != secret.isPresent()) {
            settings.problem("set both " + keyId.name() + " and " + secretKey.name() + ", or neither");
        } else if (id.isPresent()) {
            S3Login login = new S3Login(id.get(), secret.orElseThrow(), "");
            return () -> login;
        }
        return () -> file.isPresent()
                ? S3Login.fromFile(Path.of(file.get()), s3)
                : S3Login.fromEnvironment(System.getenv(), s3);
    }

    /** Splits a list of secrets. Only line breaks separate them, because a secret may contain commas and spaces. */
    static List<String> lines(Optional<String> secrets) {
        return secrets.orElse("")
                .lines()
                .map(String::strip)
                .filter(it -> !it.isEmpty())
                .toList();
    }
}
