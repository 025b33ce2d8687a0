// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.backup.restore.RestoreNote;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.controller.MetaProperties;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.log.LogDirectories;
import io.tailrace.log.disk.RealDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The node's storage, opened before any component starts. The node owns the directories until the locks are closed. */
record NodeStorage(
        DirectoryLocks locks,
        List<MetaProperties> claimed,
        LogDirectories directories,
        DiskSpace space,
        List<MetadataRecord> restored) {

    private static final Logger LOG = LoggerFactory.getLogger(NodeStorage.class);

    static NodeStorage open(BrokerConfig config, Optional<String> clusterId) throws Exception {
        List<Path> dirs = config.storage().dirs();
        DirectoryLocks locks = DirectoryLocks.take(dirs);
        try {
            List<MetadataRecord> restored = RestoreNote.read(config.metadata().dir());
            boolean isNew = clusterId.isEmpty() && MetaProperties.find(dirs).isEmpty();
            List<MetaProperties> claimed = MetaProperties.claim(
                    dirs, config.node().id(), isNew ? config.metadata().clusterId() : clusterId);
            DiskSpace space = new DiskSpace(config.storage());
            space.look();
            LogDirectories directories = LogDirectories.open(
                    new RealDisk(space::seen), dirs, config.node().shards());
            List<Path> foreign = directories.foreign();
            if (!foreign.isEmpty()) {
                LOG.warn(
                        "the node leaves {} directories in place that are not its logs: {}",
                        foreign.size(),
                        foreign.subList(0, Math.min(foreign.size(), 20)));
            }
            return new NodeStorage(locks, claimed, directories, space, restored);
        } catch (Exception refused) {
            locks.close();
            throw refused;
        }
    }
}
