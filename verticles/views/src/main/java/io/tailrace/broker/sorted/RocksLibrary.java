// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.sorted;

import io.tailrace.cluster.store.SortedStoreException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/** Loads RocksDB's native library. Its own loader tries one directory, and leaves 18 MB there whenever a node is killed. */
final class RocksLibrary {

    private static boolean isLoaded;

    private RocksLibrary() {}

    /** @param fallback is used if the temporary directories are full, read-only or mounted noexec */
    static synchronized void load(Path fallback) {
        String temporary = System.getProperty("java.io.tmpdir");
        Throwable failure = null;
        for (Path parent :
                List.of(Path.of(temporary), Path.of(System.getenv().getOrDefault("TMPDIR", temporary)), fallback)) {
            try {
                if (!isLoaded) {
                    loadIn(Files.createTempDirectory(parent, ".native").toFile());
                    isLoaded = true;
                }
                return;
            } catch (IOException | RuntimeException | LinkageError e) {
                failure = e;
            }
        }
        throw new SortedStoreException(
                SortedStoreException.Kind.FAILED,
                "RocksDB cannot load. It needs a supported platform, and a TMPDIR that is writable and not mounted noexec",
                failure);
    }

    private static void loadIn(File directory) throws IOException {
        try {
            NativeLibraryLoader.getInstance().loadLibrary(directory.getAbsolutePath());
            RocksDB.loadLibrary();
        } finally {
            // Windows does not delete a loaded library, which is no reason to stop.
            Stream.ofNullable(directory.listFiles()).flatMap(Stream::of).forEach(File::delete);
            directory.delete();
        }
    }
}
