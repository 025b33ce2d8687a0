// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.tailrace.broker.backup.store.DamagedObjectException;
import io.tailrace.broker.backup.store.DecryptedRange;
import io.tailrace.broker.backup.store.EncryptedUpload;
import io.tailrace.broker.backup.store.ObjectStore;
import io.tailrace.broker.backup.store.ObjectVerifier;
import io.tailrace.broker.backup.store.StoreKey;
import io.tailrace.cluster.metadata.RemoteSpan;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The folder of one cluster in the store. Names are relative to it. Methods block, and are thread-safe.
 *
 * <p>Objects are always in the frames of {@link EncryptedUpload}, which serve as their checksums. Without a secret the
 * key is public.
 */
final class ClusterFolder {
    private static final String MARKER = "store";
    private static final int MAX_MARKER_BYTES = 1_024;
    private static final int KEY_BYTES = 32;

    private final ObjectStore store;
    private final String root;
    private final Optional<String> secret;
    private @Nullable StoreKey key;

    ClusterFolder(ObjectStore store, Uuid storeId, Optional<String> secret) {
        this.store = store;
        this.root = "tiered-" + storeId;
        this.secret = secret;
    }

    private synchronized StoreKey key() {
        StoreKey known = key;
        if (known == null) {
            known = secret.map(it -> StoreKey.of(it, root)).orElseGet(() -> new StoreKey(new byte[KEY_BYTES]));
            key = known;
        }
        return known;
    }

    private String path(String name) {
        return name.isEmpty() ? root : root + "/" + name;
    }

    private String marker() {
        return "version 1, key " + (secret.isPresent() ? key().fingerprint() : "none");
    }

    /** Creates the folder with its marker, and reads that back. */
    void create() throws IOException {
        byte[] content = (marker() + "\n").getBytes(StandardCharsets.UTF_8);
        try (ObjectStore.Upload upload = store.create(path(MARKER))) {
            upload.write(content, content.length);
            upload.finish();
            check();
        } catch (IOException failed) {
            try {
                remove();
            } catch (IOException alsoFailed) {
                failed.addSuppressed(alsoFailed);
            }
            throw failed;
        }
    }

    /** Removes a folder that has only its marker. */
    void remove() throws IOException {
        delete(MARKER);
        delete("");
    }

    /** Fails unless this node has the store and the secret with which the cluster began. */
    void check() throws IOException {
        String found;
        try {
            found = new String(store.read(path(MARKER), 0, MAX_MARKER_BYTES), StandardCharsets.UTF_8).strip();
        } catch (NoSuchFileException missing) {
            throw new IOException(
                    store + " has no " + path(MARKER) + ". remote.storage.to must be the same place on all nodes, and"
                            + " a directory must be mounted",
                    missing);
        }
        if (!found.equals(marker())) {
            throw new IOException("remote.storage.secret is not the one with which the cluster began: " + path(MARKER)
                    + " should be \"" + marker() + "\" for this node, unless it is damaged");
        }
        store.requireFolder(root);
    }

    EncryptedUpload upload(String name) throws IOException {
        return new EncryptedUpload(store, key(), path(name));
    }

    /** Reads a whole object back. */
    void verify(String name, long bytes) throws IOException {
        new ObjectVerifier(store, key(), unlimited -> {}).verify(path(name), content -> content, bytes);
    }

    byte[] read(String name, int position, int length) throws IOException {
        byte[] bytes = new byte[length];
        try (InputStream in = new DecryptedRange(store, key(), path(name), position, length)) {
            if (in.readNBytes(bytes, 0, length) < length) {
                throw DamagedObjectException.incomplete(path(name));
            }
        }
        return bytes;
    }

    /** Reads the index of the span's last object. */
    ObjectIndex index(LogFolder log, RemoteSpan span) throws IOException {
        RemoteSpan.ObjectRef object = span.object();
        return ObjectIndex.decode(read(log.resolve(LogFolder.leaf(span)), object.recordBytes(), object.indexBytes()));
    }

    void list(String folder, Consumer<String> leaves) throws IOException {
        store.list(path(folder), leaves);
    }

    /** Deletes an object, or an empty folder. */
    void delete(String name) throws IOException {
        store.delete(path(name));
    }
}
