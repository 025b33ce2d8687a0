// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.NodeJvm;
import io.tailrace.support.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The release that the option {@code --earlier} names. */
public final class EarlierRelease {

    private EarlierRelease() {}

    /** Returns the command that runs the release in this jar or archive. An archive is unpacked in {@code dir}. */
    public static List<String> command(String file, Path dir) throws IOException, InterruptedException {
        Path jar = Path.of(file).toAbsolutePath();
        if (!Files.isRegularFile(jar)) {
            throw new IllegalArgumentException("--earlier: there is no file " + jar);
        }
        if (!jar.toString().endsWith(".jar")) {
            Path unpacked = Files.createDirectories(dir.resolve("earlier"));
            String tool = jar.toString().endsWith(".zip") ? Command.jdkTool("jar") : "tar";
            Command.of(tool, "xf", jar.toString()).in(unpacked).run().assertSuccess();
            try (Stream<Path> files = Files.walk(unpacked, 2)) {
                jar = files.filter(it -> it.endsWith("tailrace.jar"))
                        .findFirst()
                        .orElseThrow(() -> new IllegalArgumentException("--earlier: the archive has no tailrace.jar"));
            }
        }
        List<String> command = new ArrayList<>(List.of(Command.jdkTool("java")));
        command.addAll(NodeJvm.SMALL);
        command.addAll(List.of("-jar", jar.toString()));
        return command;
    }
}
