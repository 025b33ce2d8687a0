// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import static java.util.Objects.requireNonNull;

import io.tailrace.log.disk.SyncedFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores objects as files below a directory, which may be on NFS. A file is written under a temporary name, synced and
 * renamed, and its directory is synced.
 *
 * <p>File system calls cannot be cancelled, so they run on pool threads while the caller waits with a timeout. If all
 * these threads hang, requests fail at once.
 */
public final class DirectoryStore implements ObjectStore {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryStore.class);

    private static final int MAX_THREADS = 32;
    private static final int NAMES_AT_ONCE = 1_000;

    private final Path root;
    private final long timeoutMs;
    private final Set<Path> requiredFolders = ConcurrentHashMap.newKeySet();
    private final Deadlines deadlines = new Deadlines();
    private final ExecutorService threads = new ThreadPoolExecutor(
            0,
            MAX_THREADS,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            Thread.ofPlatform().name("tailrace-backup-files-", 0).daemon().factory());

    public DirectoryStore(Path root, long timeoutMs) {
        this.root = root.toAbsolutePath();
        this.timeoutMs = timeoutMs;
    }

    @Override
    public Upload create(String name) throws IOException {
        return new FileUpload(root.resolve(name), root.resolve(name + ".tmp"));
    }

    @Override
    public Upload replace(String name, String scratch) throws IOException {
        return new FileUpload(root.resolve(name), root.resolve(scratch));
    }

    @Override
    public byte[] read(String name, long position, int length) throws IOException {
        return call(() -> {
            try (FileChannel file = FileChannel.open(root.resolve(name))) {
                ByteBuffer bytes = ByteBuffer.allocate(Math.clamp(file.size() - position, 0, length));
                try {
                    while (bytes.hasRemaining()) {
                        if (file.read(bytes, position + bytes.position()) < 0) {
                            throw new EOFException("it became shorter");
                        }
                    }
                } catch (IOException failed) {
                    throw new DamagedObjectException(
                            "the object " + name + " cannot be read: " + Deadlines.reason(failed), failed);
                }
                return bytes.array();
            }
        });
    }

    @Override
    public void requireFolder(String folder) throws IOException {
        Path path = root.resolve(folder);
        requiredFolders.add(path);
        if (!call(() -> Files.isDirectory(path))) {
            throw new StoreLostException(path);
        }
    }

    @Override
    // Release() closes the stream on a pool thread, because closing may hang too.
    @SuppressWarnings("StreamResourceLeak")
    public void list(String folder, Consumer<String> leaves) throws IOException {
        DirectoryStream<Path> files;
        try {
            files = call(() -> Files.newDirectoryStream(root.resolve(folder)));
        } catch (NoSuchFileException empty) {
            return;
        }
        try {
            Iterator<Path> rest = files.iterator();
            List<String> page;
            do {
                page = call(() -> nextNames(rest));
                page.forEach(leaves);
            } while (page.size() == NAMES_AT_ONCE);
        } finally {
            release(files);
        }
    }

    private static List<String> nextNames(Iterator<Path> files) {
        List<String> names = new ArrayList<>();
        while (names.size() < NAMES_AT_ONCE && files.hasNext()) {
            names.add(String.valueOf(files.next().getFileName()));
        }
        return names;
    }

    @Override
    public boolean hasObjects(String folder) throws IOException {
        return call(() -> {
            try (Stream<Path> files = Files.walk(root.resolve(folder), FileVisitOption.FOLLOW_LINKS)) {
                return files.anyMatch(file -> !Files.isDirectory(file));
            } catch (NoSuchFileException missing) {
                return false;
            } catch (AccessDeniedException | UncheckedIOException unreadable) {
                return true; // whoever opens the folder reports the cause, and other folders stay usable
            }
        });
    }

    @Override
    public void delete(String name) throws IOException {
        call(() -> Files.deleteIfExists(root.resolve(name)));
    }

    private <T> T call(Callable<T> work) throws IOException {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            threads.execute(() -> {
                try {
                    result.complete(work.call());
                } catch (Exception failed) {
                    result.completeExceptionally(failed);
                }
            });
        } catch (RejectedExecutionException stuck) {
            throw threads.isShutdown()
                    ? new StoppedException("the node stops", stuck)
                    : new IOException(root + " has not responded to earlier requests", stuck);
        }
        return deadlines.await(result, timeoutMs, root.toString());
    }

    private void release(AutoCloseable resource) {
        try {
            call(() -> {
                resource.close();
                return true;
            });
        } catch (IOException failed) {
            LOG.debug("could not release a file in {}", root, failed);
        }
    }

    @Override
    public void close() {
        deadlines.close();
        threads.shutdown();
    }

    @Override
    public String toString() {
        return root.toString();
    }

    private void createDurably(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            if (requiredFolders.contains(folder)) {
                throw new StoreLostException(folder);
            }
            createDurably(requireNonNull(folder.getParent()));
            Files.createDirectories(folder);
            SyncedFile.syncFolderOf(folder);
        }
    }

    private final class FileUpload implements Upload {

        private final Path target;
        private final Path temporary;
        private final FileChannel file;
        private boolean finished;

        FileUpload(Path target, Path aside) throws IOException {
            this.target = target;
            this.temporary = aside;
            this.file = call(() -> {
                createDurably(requireNonNull(aside.getParent()));
                return FileChannel.open(aside, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
            });
        }

        @Override
        public void write(byte[] bytes, int length) throws IOException {
            call(() -> {
                ByteBuffer rest = ByteBuffer.wrap(bytes, 0, length);
                while (rest.hasRemaining()) {
                    file.write(rest);
                }
                return true;
            });
        }

        @Override
        public void finish() throws IOException {
            call(() -> {
                file.force(true);
                file.close();
                Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE);
                SyncedFile.syncFolderOf(target);
                return true;
            });
            finished = true;
        }

        @Override
        public void close() {
            if (!finished) {
                release(() -> {
                    file.close();
                    Files.deleteIfExists(temporary);
                });
            }
        }
    }
}
