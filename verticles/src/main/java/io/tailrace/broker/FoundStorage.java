// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.MetadataConfig;
import io.tailrace.broker.quorum.Lineage;
import io.tailrace.broker.quorum.StoredLog;
import java.util.Optional;

/**
 * The result of a {@link StorageCheck} that has passed.
 *
 * @param log the place of the metadata log, or of a new one
 * @param lineage the node's cluster; empty if it has no data
 * @param voterId the directory id under which the node is a member of the metadata log; empty if it is to be the first directory's
 * @param generation the highest of the directories' stamps, or 0
 * @param minGeneration the highest minimum of those stamps
 * @param mayLackRecords true if an operator has confirmed that a directory is lost, or an older copy
 */
public record FoundStorage(
        StoredLog log,
        State state,
        Optional<Lineage> lineage,
        Optional<String> voterId,
        long generation,
        long minGeneration,
        boolean mayLackRecords) {

    /** The state of the node's copy of the metadata log. */
    public enum State {
        /** The node has never been a member of a cluster, or was just restored from a backup. */
        NEW,
        FOUND,
        /** The node has other data, so it must not begin a cluster with others. */
        LOST
    }

    /** Returns the configuration with the directory in which the metadata log was found. */
    BrokerConfig applyTo(BrokerConfig config) {
        MetadataConfig metadata = config.metadata();
        return new BrokerConfig(
                config.node(),
                config.listeners(),
                config.network(),
                config.storage(),
                config.topics(),
                config.groups(),
                config.transactions(),
                config.fetch(),
                new MetadataConfig(
                        log.dir(), metadata.snapshotBytes(), metadata.snapshotIntervalMs(), metadata.clusterId()),
                config.cluster(),
                config.http(),
                config.security(),
                config.explicit(),
                config.resolved(),
                config.warnings());
    }
}
