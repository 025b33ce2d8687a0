// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;

/** The pauses of a JVM, with the time that its threads took to stop. */
record SafepointLog(Path file) {

    private static final Pattern PAUSE = Pattern.compile("Safepoint \"(\\w+)\".*Total: (\\d+) ns");

    String flag() {
        return "-Xlog:gc,gc+cpu,safepoint:file=" + file + "::filecount=0";
    }

    /** Returns a function that describes the pauses from now until its call. */
    Callable<String> watch() throws IOException {
        int start = Files.readString(file).length();
        return () -> {
            List<Map.Entry<String, Long>> pauses = PAUSE.matcher(
                            Files.readString(file).substring(start))
                    .results()
                    .map(it -> Map.entry(it.group(1), Long.parseLong(it.group(2)) / 1_000_000))
                    .sorted(Map.Entry.comparingByValue())
                    .toList();
            return pauses.isEmpty()
                    ? "no pause"
                    : "%d pauses, %d over 100 ms, the longest %d ms (%s)"
                            .formatted(
                                    pauses.size(),
                                    pauses.stream()
                                            .filter(it -> it.getValue() > 100)
                                            .count(),
                                    pauses.getLast().getValue(),
                                    pauses.getLast().getKey());
        };
    }
}
