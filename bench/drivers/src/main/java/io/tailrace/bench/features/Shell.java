// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.tailrace.bench.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs the shell scripts of one trial, and measures them with GNU time. In a script, {@code tailrace} is the measured build. */
final class Shell {

    /** Matches the programs in scripts that a machine may lack. */
    private static final Pattern TOOL = Pattern.compile("\\b(kcat|python3|node|setpriv)(?= )");

    private final Site site;
    private final Map<String, Object> variables = new LinkedHashMap<>();
    private Usage usage = Usage.NONE;

    Shell(Site site) {
        this.site = site;
    }

    /** Sets an environment variable for the following scripts. */
    Shell set(String name, Object value) {
        variables.put(name, value);
        return this;
    }

    /** Runs a script in the run's folder, and throws if it fails. */
    Shell run(String script) throws IOException, InterruptedException, MissingToolException {
        for (String tool : Stream.concat(
                        Stream.of("time"), TOOL.matcher(script).results().map(it -> it.group()))
                .toList()) {
            if (!Programs.exists(tool)) {
                throw new MissingToolException(tool);
            }
        }
        Path times = site.folder().resolve("times");
        // The user's variables and profiles must not lead a command to another cluster.
        List<String> command = new ArrayList<>(List.of("env", "-i", "PATH=" + System.getenv("PATH")));
        command.add("HOME=" + site.folder());
        variables.forEach((name, value) -> command.add(name + "=" + value));
        command.addAll(List.of("time", "-o", times.toString(), "-f", "%e %U %S %M", "sh", "-c"));
        command.add("cd; tailrace() { " + site.build().command() + " \"$@\"; }; exec > output < /dev/null; " + script);
        try {
            Programs.run(command.toArray(String[]::new));
        } catch (IOException failed) {
            throw new IOException(
                    String.valueOf(failed.getMessage()).replace(String.join(" ", command), script), failed);
        }
        double[] used = Stream.of(Files.readString(times).strip().split(" "))
                .mapToDouble(Double::parseDouble)
                .toArray();
        usage = new Usage(used[0], 0, used[1] + used[2], 0, used[3] / 1_024);
        return this;
    }

    /** Returns what the last script has used since the previous call of this method. */
    Usage takeUsage() {
        Usage taken = usage;
        usage = Usage.NONE;
        return taken;
    }

    /** Returns the checksum of what the last script has printed. */
    long checksum() throws IOException {
        try (Stream<String> lines = Files.lines(output(), ISO_8859_1)) {
            return lines.mapToLong(Input::checksum).sum();
        }
    }

    /** Deletes the output, so that the kernel does not write it during a later trial. */
    void clear() throws IOException {
        Files.deleteIfExists(output());
    }

    private Path output() {
        return site.folder().resolve("output");
    }
}
