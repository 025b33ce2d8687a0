// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.DecryptedRange;
import io.tailrace.broker.store.EncryptedUpload;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.Secrets;
import io.tailrace.broker.store.StoreKey;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The folder in the remote store that holds all objects of this cluster. Object names are relative to this folder. The
 * methods do blocking I/O, and are thread-safe. The objects of attached topics have {@linkplain #foreign foreign} names,
 * and cannot be deleted.
 *
 * <p>If a secret is configured, objects are encrypted in the format of {@link EncryptedUpload}. Otherwise they are
 * stored unencrypted, which takes less CPU.
 */
final class ClusterFolder {
    static final String PREFIX = "tiered-";

    private static final String FOREIGN = "/";
    private static final String MARKER = FolderKeys.MARKER;
    private static final int MAX_INDEX_BYTES = 4 << 20;
    private static final int BYTES_PER_REQUEST = 4 << 20;

    private final ObjectStore store;
    private final String root;
    private final Secrets secrets;

    /** The keys of each cluster's folder, by its name. */
    private final Map<String, FolderKeys> keys = new ConcurrentHashMap<>();

    ClusterFolder(ObjectStore store, Uuid storeId, Secrets secrets) {
        this.store = store;
        this.root = PREFIX + storeId;
        this.secrets = secrets;
    }

    ClusterFolder(ObjectStore store, Uuid storeId, Optional<String> secret) {
        this(store, storeId, Secrets.of(secret));
    }

    /** Returns the name for something in the folder of another cluster. */
    static String foreign(Uuid storeId, String name) {
        return FOREIGN + PREFIX + storeId + "/" + name;
    }

    FolderKeys keys() {
        return keys("");
    }

    /** Returns the keys of the folder that has this name. */
    FolderKeys keys(String name) {
        String owner = name.startsWith(FOREIGN) ? name.substring(1, name.indexOf('/', 1)) : root;
        return keys.computeIfAbsent(owner, folder -> new FolderKeys(store, folder, secrets));
    }

    /** {@link #check} covers only the own folder. Without this, a missing secret of another one would pass for damage. */
    private FolderKeys checkedKeys(String name) throws IOException {
        FolderKeys found = keys(name);
        if (name.startsWith(FOREIGN)) {
            found.checkAgainIfDue();
        }
        return found;
    }

    private String path(String name) {
        if (name.startsWith(FOREIGN)) {
            return name.substring(1);
        }
        return name.isEmpty() ? root : root + "/" + name;
    }

    /** Creates the folder by writing a marker object, and verifies that the marker can be read back. */
    void create() throws IOException {
        byte[] content = (FolderKeys.Marker.of(keys().current()).text() + "\n").getBytes(StandardCharsets.UTF_8);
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

    /** Removes the folder, which must contain nothing but the marker object. */
    void remove() throws IOException {
        delete(MARKER);
        delete("");
    }

    /**
     * Verifies, by reading the folder's marker object, that this node is configured with the store and with the secrets
     * that the folder's objects need.
     */
    FolderKeys.Marker check() throws IOException {
        FolderKeys.Marker found;
        try {
            found = keys().check();
        } catch (NoSuchFileException missing) {
            throw new IOException(
                    store + " has no " + path(MARKER) + ". remote.storage.to must be the same place on all nodes, and"
                            + " a directory must be mounted",
                    missing);
        }
        store.requireFolder(root);
        return found;
    }

    boolean exists(String name) throws IOException {
        try {
            store.read(path(name), 0, 1);
            return true;
        } catch (NoSuchFileException missing) {
            return false;
        }
    }

    /** Writes an object whose existence is all that it says, unless it exists. */
    void writeNote(String name) throws IOException {
        if (exists(name)) {
            return;
        }
        // Several threads or nodes may write the same note at once.
        try (ObjectStore.Upload upload = store.replace(path(name), path(name + "." + Uuid.randomUuid() + ".tmp"))) {
            upload.write(new byte[] {'\n'}, 1);
            upload.finish();
        }
    }

    ObjectStore.Upload upload(String name) throws IOException {
        return checkedKeys(name).upload(path(name));
    }

    /** Begins to write an object of the own folder again, with the same content and the folder's current key. */
    ObjectStore.Upload replace(String name) throws IOException {
        return keys().replace(path(name));
    }

    String keyOf(String name) throws IOException {
        return keys().keyOf(path(name));
    }

    /** Downloads an uploaded object, and throws if it is damaged. */
    void verify(String name, ObjectIndex index, RemoteSpan.ObjectRef object) throws IOException {
        read(name, index.blocks(), (block, position, bytes) -> {});
        index(name, object.recordBytes(), object.indexBytes());
    }

    /** Receives the bytes of blocks. A block arrives in one part, unless it is a single large batch. */
    @FunctionalInterface
    interface BlockSink {
        /**
         * @param position of this part within its block
         * @param bytes valid only during the call. The block's checksum is verified before its last part is passed
         */
        void accept(ObjectIndex.Block block, int position, ByteBuffer bytes);
    }

    /** Downloads adjacent blocks of an object through buffers of a fixed size, and verifies their checksums. */
    void read(String name, List<ObjectIndex.Block> blocks, BlockSink sink) throws IOException {
        int end = blocks.getLast().endPosition();
        int start = blocks.getFirst().position();
        byte[] part = new byte[Math.min(ObjectWriter.BLOCK_BYTES, end - start)];
        Optional<StoreKey> key = checkedKeys(name).onlyKey();
        try (InputStream in = key.isPresent()
                ? new DecryptedRange(store, key.get(), path(name), start, end - start)
                : new PlainRange(name, start, end)) {
            for (ObjectIndex.Block block : blocks) {
                CRC32C crc = new CRC32C();
                for (int done = 0; done < block.bytes(); ) {
                    int length = Math.min(part.length, block.bytes() - done);
                    if (in.readNBytes(part, 0, length) < length) {
                        throw DamagedObjectException.incomplete(path(name));
                    }
                    crc.update(part, 0, length);
                    if (done + length == block.bytes() && (int) crc.getValue() != block.crc()) {
                        throw new DamagedObjectException(
                                "the object " + path(name) + " is damaged after byte " + block.position());
                    }
                    sink.accept(block, done, ByteBuffer.wrap(part, 0, length));
                    done += length;
                }
            }
        }
    }

    /** A range of an object, read in pieces. The stream ends with the range or with the object. */
    private final class PlainRange extends InputStream {
        private final String name;
        private final int end;
        private int position;
        private InputStream response = InputStream.nullInputStream();

        PlainRange(String name, int position, int end) {
            this.name = name;
            this.position = position;
            this.end = end;
        }

        @Override
        public int read() throws IOException {
            return next().read();
        }

        @Override
        public int read(byte[] into, int at, int length) throws IOException {
            return next().read(into, at, length);
        }

        private InputStream next() throws IOException {
            if (response.available() == 0 && position < end) {
                response = InputStream.nullInputStream(); // frees the previous response during the request
                byte[] bytes = ClusterFolder.this.read(name, position, Math.min(BYTES_PER_REQUEST, end - position));
                position += bytes.length;
                response = new ByteArrayInputStream(bytes);
            }
            return response;
        }
    }

    /**
     * Reads a range of an object. The result is shorter than {@code length} if the object ends before the range does.
     */
    byte[] read(String name, int position, int length) throws IOException {
        return checkedKeys(name).read(path(name), position, length);
    }

    /** Reads the index of the last object in the span. */
    ObjectIndex index(LogFolder log, RemoteSpan span) throws IOException {
        return index(
                log.resolve(LogFolder.leaf(span)),
                span.object().recordBytes(),
                span.object().indexBytes());
    }

    /** Like {@link #index(LogFolder, RemoteSpan)}, but returns null if the index is missing or damaged. */
    @Nullable
    ObjectIndex indexOrNull(LogFolder log, RemoteSpan span) throws IOException {
        try {
            return index(log, span);
        } catch (DamagedObjectException lost) {
            return null;
        }
    }

    private ObjectIndex index(String name, int position, int length) throws IOException {
        return ObjectIndex.decode(read(name, position, length), path(name));
    }

    /**
     * Reads the index of an object that was found by listing the folder, and rebuilds from it the span of the given
     * level that ends with that object.
     */
    RemoteSpan span(LogFolder log, LogFolder.Leaf leaf, int level) throws IOException {
        String name = log.resolve(leaf.name());
        byte[] encoded = read(name, leaf.recordBytes(), MAX_INDEX_BYTES);
        return ObjectIndex.decode(encoded, path(name))
                .span(
                        new RemoteSpan.ObjectRef(leaf.leaderEpoch(), leaf.nonce(), leaf.recordBytes(), encoded.length),
                        level);
    }

    /**
     * Splits a merged span into the spans that it was merged from. They are listed in the index of its last object. If
     * that object is missing or damaged, they are rebuilt from a listing of the folder.
     */
    List<RemoteSpan> members(LogFolder log, RemoteSpan group) throws IOException {
        try {
            return index(log, group).members(group);
        } catch (DamagedObjectException lost) {
            return new MergedSpanRecovery(this, log, group).findMembers().orElseThrow(() -> lost);
        }
    }

    /**
     * The place of an object in its remote log.
     *
     * @param span the object; or its group, if the members of that group cannot be found
     * @param before the spans that lead up to it, of which its index may list the last ones
     */
    record Located(RemoteSpan span, List<RemoteSpan> before) {}

    /** Finds the object that has an offset, which must lie within the remote log. */
    Located locate(LogFolder logFolder, RemoteLog log, long offset) throws IOException {
        List<RemoteSpan> before = new ArrayList<>();
        for (List<RemoteSpan> spans = log.spans(); ; ) {
            List<RemoteSpan> earlier =
                    spans.stream().takeWhile(it -> it.endOffset() <= offset).toList();
            before.addAll(earlier);
            RemoteSpan span = spans.get(earlier.size());
            if (!span.isGroup()) {
                return new Located(span, before);
            }
            try {
                spans = members(logFolder, span);
            } catch (DamagedObjectException lost) {
                return new Located(span, before);
            }
        }
    }

    void list(String folder, Consumer<String> leaves) throws IOException {
        store.list(path(folder), leaves);
    }

    /** Passes the objects of a log, also those in the folders of its origins. */
    void listObjects(LogFolder log, Consumer<LogFolder.Leaf> objects) throws IOException {
        List<String> folders = new ArrayList<>(List.of(log.name()));
        log.origins().forEach(origin -> folders.add(log.name(origin)));
        for (String folder : folders) {
            // The other cluster may have uploaded more than this log has attached.
            list(folder, name -> LogFolder.Leaf.parse(name)
                    .filter(leaf -> log.origins().isEmpty()
                            || log.folderOf(leaf.endOffset()).equals(folder))
                    .ifPresent(objects));
        }
    }

    /** Deletes an object, or an empty folder. */
    void delete(String name) throws IOException {
        if (name.startsWith(FOREIGN)) {
            throw new IOException(path(name) + " belongs to another cluster");
        }
        store.delete(path(name));
    }
}
