// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import io.tailrace.bench.Cleanup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** Runs a cleanup when the JVM exits, so that a bench that is interrupted leaves no process and no file. */
public final class ExitHook implements AutoCloseable {

    private final Cleanup cleanup;
    private final Path folder;
    private final Thread thread = new Thread(this::cleanUp, "bench-cleaner");

    /** Registers the shutdown hook. If the cleanup fails, its error says that files may be left in {@code folder}. */
    public ExitHook(Cleanup cleanup, Path folder) {
        this.cleanup = cleanup;
        this.folder = folder;
        Runtime.getRuntime().addShutdownHook(thread);
    }

    /** Runs the cleanup now, and removes the hook. */
    @Override
    public void close() {
        cleanUp();
        try {
            Runtime.getRuntime().removeShutdownHook(thread);
        } catch (IllegalStateException exiting) {
            // The hook runs anyway, and finds nothing left to do.
        }
    }

    private void cleanUp() {
        try {
            cleanup.close();
        } catch (IOException left) {
            throw new UncheckedIOException(left.getMessage() + "; some files may be left in " + folder, left);
        }
    }
}
