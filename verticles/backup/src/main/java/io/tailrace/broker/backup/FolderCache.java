// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Caches the folder that this node writes to, because deriving its key is slow. Thread-safe; methods block. */
final class FolderCache {

    private static final Pattern ID = Pattern.compile("[0-9a-z]{1,64}");

    private final ObjectStore store;
    private final String secret;
    private volatile @Nullable BackupFolder known;

    FolderCache(ObjectStore store, String secret) {
        this.store = store;
        this.secret = secret;
    }

    synchronized BackupFolder withId(String id) throws IOException {
        if (!ID.matcher(id).matches()) {
            throw new IOException("the setting " + BackupFolder.ID_SETTING
                    + " is invalid; begin a new backup with: tailrace backup new");
        }
        if (known == null || !known.name().startsWith(id + "-")) {
            known = BackupFolder.of(store, id, secret);
        }
        return known;
    }

    /** Returns this cluster's folder. */
    BackupFolder own(ClusterImage image) throws IOException {
        String id = image.configs(ConfigTarget.brokerDefaults()).get(BackupFolder.ID_SETTING);
        if (id == null) {
            throw new IOException("the backup of this cluster has not begun yet");
        }
        return withId(id);
    }

    /** Opens any folder of the store for reading. */
    BackupFolder any(String name) throws IOException {
        BackupFolder own = known;
        return own != null && own.name().equals(name) ? own : RestorePoint.folder(store, secret, Optional.of(name));
    }

    /**
     * Returns the folder with the name that the controller has sent. Throws if this node has a different
     * {@code backup.secret}.
     */
    BackupFolder named(String name) throws IOException {
        BackupFolder folder = withId(name.substring(0, Math.max(0, name.indexOf('-'))));
        if (!folder.name().equals(name)) {
            throw new IOException("its backup.secret differs from the controller's");
        }
        return folder;
    }
}
