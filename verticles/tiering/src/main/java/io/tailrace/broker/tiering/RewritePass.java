// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cluster.metadata.RemoteSpan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Visits each object in the cluster's folder once, and replaces those that lack the marker's key. An object keeps its
 * name and content, so the metadata and the indexes stay valid. It is checked while it is copied, and replaced in one
 * atomic step. The steps do blocking I/O, and run one after the other.
 */
final class RewritePass {
    /** Each object is charged at least this size, which limits the rate of requests. */
    private static final int MIN_CHARGED_BYTES = 64 << 10;

    private static final int MAX_NAMES = 10_000;

    private final FolderKeys.Marker marker;
    private final ArrayDeque<String> folders = new ArrayDeque<>();

    /** The next names in the first of the {@link #folders}. They follow {@link #lastName}. */
    private final TreeSet<String> names = new TreeSet<>();

    /** The cause for each object that this or an earlier pass could not read, by name. Any thread may use it. */
    private final Map<String, String> damages;

    private final int number;
    private String lastName = "";
    private boolean isListed;
    private long unvisited;
    private long damaged;
    private long rewritten;

    RewritePass(FolderKeys.Marker marker) {
        this(marker, 1, new ConcurrentSkipListMap<>());
    }

    private RewritePass(FolderKeys.Marker marker, int number, Map<String, String> damages) {
        this.marker = marker;
        this.number = number;
        this.damages = damages;
    }

    /** Returns the following pass. It reports the damage that this one has found, until it finds the object good. */
    RewritePass next() {
        return new RewritePass(marker, number + 1, damages);
    }

    int number() {
        return number;
    }

    FolderKeys.Marker marker() {
        return marker;
    }

    boolean isDone() {
        return isListed && folders.isEmpty();
    }

    /** Returns true if each object that was visited had the key already. */
    boolean isClean() {
        return rewritten == 0 && damaged == 0;
    }

    /** Returns the number of objects that may still lack the key. */
    long remaining() {
        return (isDone() ? 0 : Math.max(0, unvisited)) + damaged;
    }

    /** Describes the first objects that could not be read. Any thread may call this. */
    List<String> damages() {
        return List.copyOf(damages.values());
    }

    /**
     * Forgets the damaged objects that are gone, or that a repair has uploaded with the marker's key. It reads only their
     * first frames, and may run during a step.
     */
    void forgetRepaired(ClusterFolder folder) throws IOException {
        for (String name : damages.keySet()) {
            try {
                if (folder.keyOf(name).equals(marker.key())) {
                    damages.remove(name);
                }
            } catch (DamagedObjectException missing) {
                damages.remove(name);
            }
        }
    }

    /** Lists one folder or processes one object, and returns the bytes that count against the rate limit. Safe to retry. */
    long step(ClusterFolder folder) throws IOException {
        if (!isListed) {
            begin(folder);
        } else if (names.isEmpty()) {
            listNames(folder);
        } else {
            long bytes = visit(folder, folders.getFirst(), names.first());
            lastName = names.removeFirst();
            unvisited--;
            return Math.max(bytes, MIN_CHARGED_BYTES);
        }
        return MIN_CHARGED_BYTES;
    }

    private void begin(ClusterFolder folder) throws IOException {
        List<String> leftovers = new ArrayList<>();
        folder.list(FolderKeys.SCRATCH, leftovers::add);
        for (String name : leftovers) {
            if (name.endsWith(".tmp")) {
                folder.delete(FolderKeys.SCRATCH + "/" + name);
            }
        }
        List<String> found = new ArrayList<>(List.of(Descriptions.FOLDER));
        folder.list("", name -> LogFolder.parse(name).ifPresent(log -> found.add(name)));
        AtomicLong count = new AtomicLong();
        for (String parent : found) {
            folder.list(parent, name -> count.addAndGet(isObject(parent, name) ? 1 : 0));
        }
        folders.addAll(found);
        unvisited = count.get();
        isListed = true;
    }

    private static boolean isObject(String parent, String name) {
        return !name.endsWith(".tmp")
                && (parent.equals(Descriptions.FOLDER)
                        ? Descriptions.Entry.parse(name).isPresent()
                        : LogFolder.Leaf.parse(name).isPresent());
    }

    private void listNames(ClusterFolder folder) throws IOException {
        String parent = folders.getFirst();
        TreeSet<String> next = new TreeSet<>();
        folder.list(parent, name -> {
            if (name.compareTo(lastName) > 0 && isObject(parent, name) && next.add(name) && next.size() > MAX_NAMES) {
                next.removeLast();
            }
        });
        names.addAll(next);
        if (names.isEmpty()) {
            folders.removeFirst();
            lastName = "";
        }
    }

    private long visit(ClusterFolder folder, String parent, String leaf) throws IOException {
        String name = parent + "/" + leaf;
        try {
            if (folder.keyOf(name).equals(marker.key())) {
                damages.remove(name);
                return 0;
            }
            long bytes;
            try (ObjectStore.Upload upload = folder.replace(name)) {
                bytes = parent.equals(Descriptions.FOLDER)
                        ? copyDescription(folder, leaf, upload)
                        : copyRecords(folder, LogFolder.parse(parent).orElseThrow(), leaf, upload);
                // A deletion after this check leaves an orphan, which a sweep finds.
                if (folder.exists(name)) {
                    upload.finish();
                }
            }
            rewritten++;
            damages.remove(name);
            return bytes;
        } catch (DamagedObjectException unreadable) {
            folder.check();
            // After the change, such an object gains nothing from a previous secret. ObjectChecker reports it.
            if (!unreadable.isMissing() && marker.isChanging()) {
                damaged++;
                if (damages.size() < TieringStatus.MAX_LISTED) {
                    damages.put(name, Deadlines.reason(unreadable));
                }
            }
            return 0;
        }
    }

    private static long copyDescription(ClusterFolder folder, String leaf, ObjectStore.Upload upload)
            throws IOException {
        byte[] bytes = new Descriptions(folder)
                .readChecked(Descriptions.Entry.parse(leaf).orElseThrow());
        upload.write(bytes, bytes.length);
        return bytes.length;
    }

    private static long copyRecords(ClusterFolder folder, LogFolder log, String leaf, ObjectStore.Upload upload)
            throws IOException {
        String name = log.resolve(leaf);
        RemoteSpan.ObjectRef object =
                folder.span(log, LogFolder.Leaf.parse(leaf).orElseThrow(), 0).object();
        byte[] encoded = folder.read(name, object.recordBytes(), object.indexBytes());
        try {
            folder.read(name, ObjectIndex.decode(encoded, name).blocks(), (block, position, bytes) -> {
                try {
                    upload.write(bytes.array(), bytes.limit());
                } catch (IOException failed) {
                    throw new UncheckedIOException(failed);
                }
            });
        } catch (UncheckedIOException failed) {
            throw failed.getCause();
        }
        upload.write(encoded, encoded.length);
        return object.recordBytes();
    }
}
