// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.parser;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces each {@code @file} argument with the words in that file. Quoted words may contain spaces, and {@code #}
 * starts a comment. {@code @@x} is the literal word {@code @x}.
 */
public final class ArgumentFiles {

    private static final Pattern WORD = Pattern.compile("#.*|\"([^\"]*)\"|'([^']*)'|(\\S+)");

    private ArgumentFiles() {}

    public static List<String> expand(List<String> typed) throws IOException {
        List<String> words = new ArrayList<>();
        for (String word : typed) {
            if (word.startsWith("@@")) {
                words.add(word.substring(1));
            } else if (word.length() > 1 && word.charAt(0) == '@' && Files.isRegularFile(Path.of(word.substring(1)))) {
                Matcher found = WORD.matcher(Files.readString(Path.of(word.substring(1))));
                while (found.find()) {
                    for (int group = 1; group <= 3; group++) {
                        if (found.group(group) != null) {
                            words.add(found.group(group));
                        }
                    }
                }
            } else {
                words.add(word);
            }
        }
        return words;
    }
}
