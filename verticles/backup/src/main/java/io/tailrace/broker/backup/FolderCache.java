// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.Secrets;
import io.tailrace.cluster.metadata.ClusterImage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.regex.Pattern;

/** Caches the folders that this node uses, because deriving their keys is slow. Thread-safe; methods block. */
final class FolderCache {

    private static final Pattern ID = Pattern.compile("[0-9a-z]{1,64}");
    private static final int MAX_IDS = 256;

    private final ObjectStore store;
    private final Secrets secrets;

    /** For each id, the folder of each secret. The current secret comes first. */
    private final SequencedMap<String, List<BackupFolder>> known = new LinkedHashMap<>();

    FolderCache(ObjectStore store, Secrets secrets) {
        this.store = store;
        this.secrets = secrets;
    }

    private synchronized List<BackupFolder> candidates(String id) throws IOException {
        if (!ID.matcher(id).matches()) {
            throw new IOException("the setting " + BackupFolder.ID_SETTING
                    + " is invalid; begin a new backup with: tailrace backup new");
        }
        if (known.size() > MAX_IDS) {
            known.pollFirstEntry();
        }
        return known.computeIfAbsent(id, first -> secrets.all().stream()
                .map(secret -> BackupFolder.of(store, id, secret))
                .toList());
    }

    private Optional<BackupFolder> find(String name) throws IOException {
        return candidates(idOf(name)).stream()
                .filter(folder -> folder.name().equals(name))
                .findFirst();
    }

    private static String idOf(String name) {
        return name.substring(0, Math.max(0, name.indexOf('-')));
    }

    /** Returns the folder of the current secret. */
    BackupFolder withId(String id) throws IOException {
        return candidates(id).getFirst();
    }

    /** Returns this cluster's folder. During a {@link SecretChange} that is the one of a previous secret. */
    BackupFolder own(ClusterImage image) throws IOException {
        BackupSettings settings = BackupSettings.of(image);
        List<BackupFolder> folders = candidates(
                settings.id().orElseThrow(() -> new IOException("the backup of this cluster has not begun yet")));
        return folders.stream().filter(settings::hasUsed).findFirst().orElse(folders.getFirst());
    }

    /** Returns the folders of the store that only a previous secret opens. */
    List<BackupFolder> withPreviousSecrets() throws IOException {
        List<BackupFolder> folders = new ArrayList<>();
        for (String name : BackupFolder.names(store)) {
            if (ID.matcher(idOf(name)).matches() && !withId(idOf(name)).name().equals(name)) {
                find(name).ifPresent(folders::add);
            }
        }
        return folders;
    }

    /** Opens any folder of the store for reading. */
    BackupFolder any(String name) throws IOException {
        synchronized (this) {
            for (BackupFolder folder : known.getOrDefault(idOf(name), List.of())) {
                if (folder.name().equals(name)) {
                    return folder;
                }
            }
        }
        return RestorePoint.folder(store, secrets, Optional.of(name));
    }

    /** Returns the folder with the name that the controller has sent. Throws if this node lacks its secret. */
    BackupFolder named(String name) throws IOException {
        return find(name).orElseThrow(() -> new IOException("its backup.secret differs from the controller's"));
    }
}
