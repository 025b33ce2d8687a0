// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Runs the installed Maven, or else the wrapper of a checkout. */
public final class Maven {

    private Maven() {}

    /** Builds in the checkout {@code home}, writes the output to {@code log}, and returns true if the build succeeds. */
    public static boolean run(Path home, Path log, String... arguments) throws IOException, InterruptedException {
        String suffix = System.getProperty("os.name").toLowerCase(Locale.ROOT).startsWith("windows") ? ".cmd" : "";
        List<String> command = new ArrayList<>(
                List.of("mvn" + suffix, "-B", "-f", home.resolve("pom.xml").toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        Process maven;
        try {
            maven = builder.start();
        } catch (IOException notInstalled) {
            command.set(0, home.resolve("mvnw" + suffix).toAbsolutePath().toString());
            maven = builder.command(command).start();
        }
        return maven.waitFor() == 0;
    }
}
