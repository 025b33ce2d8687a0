// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import io.tailrace.protocol.record.BatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * Makes {@code kafka-dump-log} stop after the last batch. An active segment ends with preallocated zeros, on which the
 * tool fails.
 */
final class DumpedLogs {

    private static final String FILES = "--files";
    private static final String MAX_BYTES = "--max-bytes";

    private DumpedLogs() {}

    /**
     * Returns the arguments for each run of the tool: the original ones, or one run per file if any file ends with
     * zeros.
     */
    static List<List<String>> runs(List<String> words) {
        List<String> others = new ArrayList<>();
        List<String> files = new ArrayList<>();
        int maxBytes = Integer.MAX_VALUE;
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            int equals = word.indexOf('=');
            String option = equals < 0 ? word : word.substring(0, equals);
            if (!option.equals(FILES) && !option.equals(MAX_BYTES)) {
                others.add(word);
                continue;
            }
            if (equals < 0 && ++i == words.size()) {
                return List.of(words); // the tool reports the missing value
            }
            String value = equals < 0 ? words.get(i) : word.substring(equals + 1);
            if (option.equals(FILES)) {
                files.addAll(List.of(value.split(",")));
                continue;
            }
            try {
                maxBytes = Integer.parseInt(value);
            } catch (NumberFormatException refused) {
                return List.of(words); // the tool reports the invalid number
            }
        }
        List<List<String>> runs = new ArrayList<>();
        boolean anyIsPreallocated = false;
        for (String file : files) {
            OptionalInt end = endBeforeZeros(file);
            anyIsPreallocated |= end.isPresent();
            List<String> run = new ArrayList<>(others);
            run.addAll(List.of(FILES, file, MAX_BYTES, String.valueOf(Math.min(maxBytes, end.orElse(maxBytes)))));
            runs.add(run);
        }
        return anyIsPreallocated ? runs : List.of(words);
    }

    /**
     * Returns the position of the zeros after the last batch. Returns empty if there are none, or the file is not a
     * segment.
     */
    private static OptionalInt endBeforeZeros(String file) {
        if (!file.endsWith(".log")) {
            return OptionalInt.empty();
        }
        ByteBuffer start = ByteBuffer.allocate(BatchLayout.PREFIX_BYTES);
        try (FileChannel log = FileChannel.open(Path.of(file))) {
            long at = 0;
            while (log.read(start.clear(), at) == BatchLayout.PREFIX_BYTES) {
                int length = start.getInt(BatchLayout.LENGTH);
                if (length <= 0) {
                    boolean zeros = length == 0 && start.getLong(BatchLayout.BASE_OFFSET) == 0;
                    return zeros ? OptionalInt.of((int) Math.min(at, Integer.MAX_VALUE)) : OptionalInt.empty();
                }
                at += BatchLayout.PREFIX_BYTES + length;
            }
            return OptionalInt.empty();
        } catch (IOException | InvalidPathException unreadable) {
            return OptionalInt.empty(); // the tool reports the error
        }
    }
}
