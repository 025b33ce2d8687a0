// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures a JVM's live heap with {@code jcmd PID GC.class_histogram}, which runs a full collection. Resident memory
 * would be misleading, because a heap keeps memory that it no longer uses.
 */
public final class LiveHeap {

    /**
     * Matches the last line of the histogram, such as {@code Total 1234 56789}, which has the number of objects and
     * their bytes.
     */
    private static final Pattern TOTAL = Pattern.compile("Total\\s+\\d+\\s+(\\d+)");

    private LiveHeap() {}

    /** Returns the live bytes, or empty if {@code jcmd} is missing or the process is not a JVM that we can attach to. */
    public static OptionalLong bytes(long pid) throws IOException {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        if (!Files.isExecutable(jcmd)) {
            return OptionalLong.empty();
        }
        Process asked = new ProcessBuilder(jcmd.toString(), Long.toString(pid), "GC.class_histogram")
                .redirectErrorStream(true)
                .start();
        asked.getOutputStream().close();
        Matcher total = TOTAL.matcher(new String(asked.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        return total.find() ? OptionalLong.of(Long.parseLong(total.group(1))) : OptionalLong.empty();
    }
}
