// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Removes the native libraries for rare processors from RocksDB's jar: {@code java TrimRocksDb.java LIB}. With them, that jar is as
 * large as all others together.
 */
final class TrimRocksDb {

    private static final String RARE = "librocksdbjni-*{linux32,ppc64le,riscv64,s390x}*";

    private TrimRocksDb() {}

    public static void main(String[] arguments) throws IOException {
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(Path.of(arguments[0]), "rocksdbjni-*.jar")) {
            for (Path jar : jars) {
                try (FileSystem entries = FileSystems.newFileSystem(jar);
                        DirectoryStream<Path> rare = Files.newDirectoryStream(entries.getPath("/"), RARE)) {
                    for (Path library : rare) {
                        Files.delete(library);
                    }
                }
            }
        }
    }
}
