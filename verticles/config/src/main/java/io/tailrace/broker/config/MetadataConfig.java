// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The settings of the metadata log.
 *
 * @param dir its directory; by default the first data directory
 * @param snapshotBytes the bytes of records between two snapshots
 * @param snapshotIntervalMs the maximum time between snapshots if there are new records; 0 for no limit
 * @param clusterId the id for a cluster that this node forms; empty for a random one
 */
public record MetadataConfig(Path dir, long snapshotBytes, long snapshotIntervalMs, Optional<String> clusterId) {

    static final Key<Optional<String>> DIR = Key.optional(
            "metadata.log.dir", "a directory", "Directory of the metadata log. Empty means the first of log.dirs.");
    static final Key<Long> SNAPSHOT_BYTES = Key.number(
            "metadata.log.max.record.bytes.between.snapshots",
            20_971_520,
            1,
            "bytes",
            "Bytes of metadata records after which the node takes a snapshot.");
    static final Key<Long> SNAPSHOT_INTERVAL = Key.number(
            "metadata.log.max.snapshot.interval.ms",
            3_600_000,
            0,
            "milliseconds",
            "Time after which the node takes a metadata snapshot, if anything has changed. 0 disables timed snapshots.");

    static final Key<Optional<String>> CLUSTER_ID = Key.matching(
            "cluster.id",
            "[A-Za-z0-9_.-]*",
            "letters, digits, - _ and .",
            "Id for a new cluster that this node forms. Existing data keeps its id. Empty means a random id.");

    static final List<Key<?>> KEYS = List.of(DIR, SNAPSHOT_BYTES, SNAPSHOT_INTERVAL, CLUSTER_ID);

    static MetadataConfig from(Settings settings, StorageConfig storage) {
        Path dir = settings.get(DIR)
                .map(text -> Path.of(text).toAbsolutePath().normalize())
                .orElseGet(() ->
                        storage.dirs().isEmpty() ? Path.of("") : storage.dirs().get(0));
        return new MetadataConfig(
                dir, settings.get(SNAPSHOT_BYTES), settings.get(SNAPSHOT_INTERVAL), settings.get(CLUSTER_ID));
    }
}
