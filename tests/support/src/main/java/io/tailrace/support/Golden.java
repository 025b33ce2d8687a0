// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Files of the repository that follow from the code. A test compares; {@code -Dtailrace.regenerate=true} writes them instead.
 */
public final class Golden {

    /** The folder of the repository; tests run in the folder of their module. */
    public static final Path REPOSITORY = repository();

    private static final boolean REGENERATE = Boolean.getBoolean("tailrace.regenerate");

    private Golden() {}

    private static Path repository() {
        Path folder = Path.of("").toAbsolutePath();
        while (Files.notExists(folder.resolve(".mvn"))) {
            folder = Objects.requireNonNull(folder.getParent(), "the tests run outside the repository");
        }
        return folder;
    }

    /** Fails unless the file holds just this text. */
    public static void assertFile(String path, String expected) throws IOException {
        Path file = REPOSITORY.resolve(path);
        if (REGENERATE) {
            Files.createDirectories(file.getParent());
            Files.writeString(file, expected);
        }
        assertThat(Files.readString(file))
                .as("%s follows from the code; regenerate it with -Dtailrace.regenerate=true", path)
                .isEqualTo(expected);
    }
}
