// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Lists directories in which a running node renames and deletes files. */
public final class LiveFiles {

    private LiveFiles() {}

    /** Returns the sorted regular files below a directory. Starts again if a file disappears during the walk. */
    public static List<Path> below(Path root) throws IOException {
        while (true) {
            try (Stream<Path> all = Files.walk(root)) {
                return all.filter(Files::isRegularFile).sorted().toList();
            } catch (UncheckedIOException failed) {
                if (!(failed.getCause() instanceof NoSuchFileException)) {
                    throw failed;
                }
            }
        }
    }
}
