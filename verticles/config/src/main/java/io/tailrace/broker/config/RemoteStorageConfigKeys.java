// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.broker.store.Secrets;
import io.tailrace.broker.tiering.TieringSettings;
import io.tailrace.broker.tiering.TieringVerticle;
import java.util.List;
import java.util.Optional;

/** The configuration keys of tiered storage. */
public final class RemoteStorageConfigKeys {
    private static final StoreConfigKeys STORE = new StoreConfigKeys(
            "remote.storage",
            "Where topics with remote.storage.enable keep their old segments; the same place on all nodes. Empty: no tiered storage.");

    static final Key<Optional<String>> SECRET = Key.password(
            "remote.storage.secret",
            "text of " + StoreConfigKeys.MIN_SECRET_LENGTH + " characters or more",
            "Encrypts the remote store; the same on all nodes. To add or change it later, also set remote.storage.previous.secrets.");
    static final Key<Optional<String>> PREVIOUS = Key.password(
            "remote.storage.previous.secrets",
            "secrets or none, one on each line",
            "The secrets that remote.storage.secret replaces; none for an unencrypted store. Once all nodes have them, the objects are rewritten.");
    static final Key<Long> REWRITE_RATE = Key.number(
            "remote.storage.rewrite.bytes.per.second",
            16 << 20,
            1_024,
            "bytes",
            "The average rate at which the controller rewrites the objects of the remote store with a new secret.");
    static final Key<Long> CACHE = Key.number(
            "remote.storage.cache.bytes",
            256 << 20,
            4 << 20,
            "bytes",
            "The space for downloaded records in the first log directory. Those that nobody reads for five minutes are dropped.");
    static final Key<Long> TIMEOUT = Key.number(
            "remote.storage.request.timeout.ms",
            20_000,
            1,
            "milliseconds",
            "A request to the remote store fails when it makes no progress for this time.");
    static final Key<Long> SWEEP = Key.number(
            "remote.storage.sweep.interval.ms",
            21_600_000,
            1_000,
            "milliseconds",
            "How often the remote store is searched for orphans and missing objects, if nothing suggests that there are any.");
    static final Key<Long> RATE = Key.number(
            TieringVerticle.RATE_KEY,
            Long.MAX_VALUE,
            1,
            "bytes",
            "The maximum rate at which the node uploads segments.");

    static final List<Key<?>> KEYS = STORE.with(SECRET, PREVIOUS, REWRITE_RATE, CACHE, TIMEOUT, SWEEP, RATE);

    private RemoteStorageConfigKeys() {}

    /** Returns the node's settings for tiered storage, or empty if no remote store is configured. */
    public static Optional<TieringSettings> of(BrokerConfig config) {
        Settings settings = StoreConfigKeys.settingsOf(config);
        StorageConfig storage = config.storage();
        return STORE.address(settings, storage)
                .map(address -> new TieringSettings(
                        address,
                        new Secrets(settings.get(SECRET), StoreConfigKeys.lines(settings.get(PREVIOUS))),
                        settings.get(TIMEOUT),
                        config.metadata().dir(),
                        storage.dirs().getFirst(),
                        settings.get(CACHE),
                        storage.minFreeBytes(),
                        storage.retentionCheckMs(),
                        settings.get(SWEEP),
                        settings.get(REWRITE_RATE)));
    }

    /** Validates the keys of tiered storage, and reports each problem to {@code settings}. */
    static void check(Settings settings, StorageConfig storage) {
        if (STORE.address(settings, storage).isEmpty()) {
            return;
        }
        KEYS.forEach(settings::get);
        if (settings.get(SECRET).isEmpty()
                && !StoreConfigKeys.lines(settings.get(PREVIOUS)).isEmpty()) {
            settings.problem(
                    PREVIOUS.name() + " needs a " + SECRET.name() + ", because a store cannot be decrypted again");
        }
        if (settings.get(SECRET)
                .filter(secret -> secret.length() < StoreConfigKeys.MIN_SECRET_LENGTH)
                .isPresent()) {
            settings.problem(
                    SECRET.name() + " must be " + SECRET.allowed() + ", such as the output of: openssl rand -hex 24");
        }
    }
}
