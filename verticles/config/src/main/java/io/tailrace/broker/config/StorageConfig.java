// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The data directories and their maintenance.
 *
 * @param dirs the data directories; at least one, all distinct
 * @param minFreeBytes the free space below which a directory rejects producers
 */
public record StorageConfig(
        List<Path> dirs, long minFreeBytes, long retentionCheckMs, CleanerConfig cleaner, ScrubConfig scrub) {

    static final Key<List<String>> DIRS = Key.list(
            "log.dirs",
            "data",
            "directories, separated by commas",
            "Directories for the data. Kafka's older log.dir is read too.");
    static final Key<Long> MIN_FREE = Key.number(
            "log.dir.min.free.bytes",
            268_435_456,
            0,
            "bytes",
            "Minimum free space per directory. Below it, producers get a retriable error, and consumers continue. On btrfs"
                    + " and ZFS at least 64 MiB stay free, as these file systems need space even to shorten a file.");
    static final Key<Long> RETENTION_CHECK = Key.number(
            "log.retention.check.interval.ms",
            300_000,
            1,
            "milliseconds",
            "How often the node checks for segments that retention can delete.");

    static final List<Key<?>> KEYS = Stream.concat(
                    Stream.of(DIRS, MIN_FREE, RETENTION_CHECK),
                    Stream.concat(CleanerConfig.KEYS.stream(), ScrubConfig.KEYS.stream()))
            .toList();

    static StorageConfig from(Settings settings) {
        Path base = settings.explicit(DIRS).isPresent() ? Path.of("") : home();
        List<Path> dirs = settings.get(DIRS).stream()
                .map(dir -> base.resolve(dir).toAbsolutePath().normalize())
                .distinct()
                .toList();
        if (dirs.isEmpty()) {
            settings.problem("log.dirs is empty: must be " + DIRS.allowed());
        }
        return new StorageConfig(
                dirs,
                settings.get(MIN_FREE),
                settings.get(RETENTION_CHECK),
                CleanerConfig.from(settings),
                ScrubConfig.from(settings));
    }

    /**
     * Returns the installation directory, which contains the default data directory. Configured directories are
     * relative to the working directory instead.
     */
    private static Path home() {
        return Path.of(System.getProperty("tailrace.home", ""));
    }
}
