// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * A run of {@code tailrace debug bundle}.
 *
 * @param files the archive's texts by path; empty if the command has left no archive
 */
public record Bundle(TypedLine command, Map<String, String> files) {

    public static Bundle collect(String server, Path file, String... options) throws IOException {
        TypedLine command = TypedLine.run(
                server,
                new byte[0],
                Stream.concat(Stream.of("debug", "bundle", file.toString()), Stream.of(options))
                        .toArray(String[]::new));
        Map<String, String> files = new LinkedHashMap<>();
        if (Files.exists(file)) {
            try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file))) {
                for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                    files.put(entry.getName(), new String(zip.readAllBytes(), UTF_8));
                }
            }
        }
        return new Bundle(command, files);
    }
}
