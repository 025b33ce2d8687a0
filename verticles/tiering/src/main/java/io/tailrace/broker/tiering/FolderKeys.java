// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.DecryptedRange;
import io.tailrace.broker.store.EncryptedUpload;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.Secrets;
import io.tailrace.broker.store.StoreKey;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;

/**
 * Encrypts and decrypts the objects in one cluster's folder. The folder's marker object names the key for new objects,
 * so nodes whose settings differ during a rolling restart still write with the same key.
 *
 * <p>A key is known by its fingerprint, or as {@link Secrets#NONE}. Paths include the folder. The methods do blocking
 * I/O, and are thread-safe.
 */
final class FolderKeys {
    static final String MARKER = "store";

    /** The subfolder for unfinished replacements of objects. */
    static final String SCRATCH = "rewrites";

    private static final int MAX_MARKER_BYTES = 1_024;
    private static final int MAX_ATTEMPTS = 3;
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * The content of the marker object.
     *
     * @param previous the key that older objects may still have; equal to {@code key} if none does
     */
    record Marker(String key, String previous) {
        private static final Pattern TEXT = Pattern.compile("version 1, key (\\w+)|version 2, key (\\w+), was (\\w+)");

        static Optional<Marker> parse(String text) {
            Matcher parts = TEXT.matcher(text);
            if (!parts.matches()) {
                return Optional.empty();
            }
            return Optional.of(
                    parts.group(1) != null ? of(parts.group(1)) : new Marker(parts.group(2), parts.group(3)));
        }

        static Marker of(String key) {
            return new Marker(key, key);
        }

        boolean isChanging() {
            return !key.equals(previous);
        }

        String text() {
            return isChanging() ? "version 2, key " + key + ", was " + previous : "version 1, key " + key;
        }
    }

    /** Fails an upload that was in flight when the marker got another key. That is expected, and its caller repeats it. */
    static final class KeyChangedException extends IOException {
        private static final long serialVersionUID = 1;

        KeyChangedException() {
            super("the secret of the store has changed during an upload, which is repeated");
        }
    }

    private final ObjectStore store;
    private final String root;
    private final Secrets secrets;

    /** The keys by fingerprint, the current one first. */
    private final SequencedMap<String, StoreKey> keys = new LinkedHashMap<>();

    private volatile long checkedNanos = System.nanoTime() - RECHECK_NANOS;

    /** Derives the keys, which is slow. */
    FolderKeys(ObjectStore store, String root, Secrets secrets) {
        this.store = store;
        this.root = root;
        this.secrets = secrets;
        for (String secret : secrets.all()) {
            StoreKey key = StoreKey.of(secret, root);
            keys.put(key.fingerprint(), key);
        }
    }

    /** Returns the key of {@code remote.storage.secret}. */
    String current() {
        return secrets.current().isPresent() ? keys.firstEntry().getKey() : Secrets.NONE;
    }

    boolean has(String key) {
        return key.equals(current())
                || keys.containsKey(key)
                || (key.equals(Secrets.NONE) && secrets.previous().contains(Secrets.NONE));
    }

    /** Returns the current key, or empty if the store is not encrypted or previous secrets are still configured. */
    Optional<StoreKey> onlyKey() {
        return secrets.previous().isEmpty() ? Optional.ofNullable(keys.get(current())) : Optional.empty();
    }

    /**
     * Reads the marker, and throws unless this node has all keys that it names.
     *
     * @throws NoSuchFileException if there is no marker
     */
    Marker check() throws IOException {
        String path = root + "/" + MARKER;
        String text = new String(store.read(path, 0, MAX_MARKER_BYTES), UTF_8).strip();
        Marker marker = Marker.parse(text).orElse(null);
        if (marker == null || !has(marker.key())) {
            throw new IOException("remote.storage.secret is not the one that the store has: " + path + " should be \""
                    + Marker.of(current()).text() + "\" for this node, unless it is damaged. To change the secret, put "
                    + (marker != null && marker.key().equals(Secrets.NONE) ? "\"none\"" : "the old one")
                    + " into remote.storage.previous.secrets");
        }
        if (!has(marker.previous())) {
            throw new IOException("objects in " + root + " still need "
                    + (marker.previous().equals(Secrets.NONE) ? "\"none\"" : "the old secret")
                    + " in remote.storage.previous.secrets");
        }
        checkedNanos = System.nanoTime();
        return marker;
    }

    /** Like {@link #check}, but takes a folder without a marker for one that has the current key. */
    Marker checkIfPresent() throws IOException {
        try {
            return check();
        } catch (NoSuchFileException missing) {
            checkedNanos = System.nanoTime();
            return Marker.of(current());
        }
    }

    /** Calls {@link #checkIfPresent}, unless a check has succeeded in the last seconds. */
    void checkAgainIfDue() throws IOException {
        if (System.nanoTime() - checkedNanos >= RECHECK_NANOS) {
            checkIfPresent();
        }
    }

    /** Replaces the marker and returns true, unless it has changed meanwhile. */
    boolean changeMarker(Marker from, Marker to) throws IOException {
        boolean isExpected = check().equals(from);
        if (isExpected) {
            byte[] content = (to.text() + "\n").getBytes(UTF_8);
            try (ObjectStore.Upload upload = store.replace(root + "/" + MARKER, scratch())) {
                upload.write(content, content.length);
                upload.finish();
            }
        }
        return isExpected;
    }

    private String scratch() {
        return root + "/" + SCRATCH + "/" + Uuid.randomUuid() + ".tmp";
    }

    ObjectStore.Upload upload(String path) throws IOException {
        if (secrets.previous().isEmpty()) {
            return encrypt(store.create(path), current(), path);
        }
        String key = checkIfPresent().key();
        return new CheckedUpload(encrypt(store.create(path), key, path), key);
    }

    /** Begins to write an existing object again, with the same content and the key that the marker names. */
    ObjectStore.Upload replace(String path) throws IOException {
        String key = check().key();
        return new CheckedUpload(encrypt(store.replace(path, scratch()), key, path), key);
    }

    private ObjectStore.Upload encrypt(ObjectStore.Upload upload, String key, String path) {
        return key.equals(Secrets.NONE) ? upload : new EncryptedUpload(upload, key(key), path);
    }

    private StoreKey key(String fingerprint) {
        return Objects.requireNonNull(keys.get(fingerprint));
    }

    /**
     * Fails if the marker has another key at the end of the upload. So each object that counts, and has the previous
     * key, was in the store before the marker changed, and any later listing finds it.
     */
    private final class CheckedUpload implements ObjectStore.Upload {
        private final ObjectStore.Upload upload;
        private final String key;

        CheckedUpload(ObjectStore.Upload upload, String key) {
            this.upload = upload;
            this.key = key;
        }

        @Override
        public void write(byte[] bytes, int length) throws IOException {
            upload.write(bytes, length);
        }

        @Override
        public void finish() throws IOException {
            requireSameKey();
            upload.finish();
            requireSameKey();
        }

        private void requireSameKey() throws IOException {
            if (!checkIfPresent().key().equals(key)) {
                throw new KeyChangedException();
            }
        }

        @Override
        public void close() {
            upload.close();
        }
    }

    /** Returns the key that decrypts the first frame of an object, or {@link Secrets#NONE} if none does. */
    String keyOf(String path) throws IOException {
        for (String key : keys.keySet()) {
            try {
                read(key, path, 0, 1);
                return key;
            } catch (DamagedObjectException other) {
                if (other.isMissing()) {
                    throw other;
                }
            }
        }
        return Secrets.NONE;
    }

    /** Reads a range of an object's content; fewer bytes where it ends. The object may be replaced at any moment. */
    byte[] read(String path, int position, int length) throws IOException {
        if (secrets.previous().isEmpty()) {
            return read(current(), path, position, length);
        }
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            String key = keyOf(path);
            try {
                if (!key.equals(Secrets.NONE)) {
                    return read(key, path, position, length);
                }
                byte[] bytes = readUnrecognized(path, position, length);
                // An encrypted object never becomes plain. So if it is plain now, it was during the read.
                if (keyOf(path).equals(Secrets.NONE)) {
                    return bytes;
                }
            } catch (DamagedObjectException damaged) {
                if (keyOf(path).equals(key)) {
                    throw damaged;
                }
            }
        }
        throw new IOException("the object " + path + " keeps changing");
    }

    /** Reads an object that is plain, or whose first frame is damaged. Plain objects count only while the marker says so. */
    private byte[] readUnrecognized(String path, int position, int length) throws IOException {
        Marker marker = checkIfPresent();
        if (marker.previous().equals(Secrets.NONE)) {
            return read(Secrets.NONE, path, position, length);
        }
        try {
            return read(marker.key(), path, position, length);
        } catch (DamagedObjectException damaged) {
            if (!marker.isChanging()) {
                throw damaged;
            }
            return read(marker.previous(), path, position, length);
        }
    }

    private byte[] read(String key, String path, int position, int length) throws IOException {
        if (!key.equals(Secrets.NONE)) {
            try (InputStream in = new DecryptedRange(store, key(key), path, position, length)) {
                byte[] bytes = new byte[length];
                int count = in.readNBytes(bytes, 0, length);
                return count == length ? bytes : Arrays.copyOf(bytes, count);
            }
        }
        try {
            return store.read(path, position, length);
        } catch (NoSuchFileException missing) {
            throw new DamagedObjectException("the object " + path + " is missing", missing);
        }
    }
}
