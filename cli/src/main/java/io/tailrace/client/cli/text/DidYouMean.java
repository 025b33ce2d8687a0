// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.text;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;

/** Suggests existing names for a mistyped one. */
public final class DidYouMean {

    private DidYouMean() {}

    /** Returns a suffix for an error message, such as {@code "; did you mean greetings?"}, or an empty string. */
    public static String question(String unknown, Collection<String> known) {
        return closest(unknown, known)
                .map(name -> "; did you mean " + name + "?")
                .orElse("");
    }

    /** Returns the known name with the smallest edit distance, if that distance is small for the name's length. */
    public static Optional<String> closest(String unknown, Collection<String> known) {
        String best = null;
        int fewest = unknown.length() < 6 ? 2 : Math.max(2, unknown.length() / 4) + 1;
        for (String name : known) {
            int edits = edits(unknown.toLowerCase(Locale.ROOT), name.toLowerCase(Locale.ROOT));
            if (edits < fewest && edits < name.length()) {
                fewest = edits;
                best = name;
            }
        }
        return Optional.ofNullable(best);
    }

    /** Returns the number of insertions, deletions, substitutions and adjacent swaps (optimal string alignment). */
    private static int edits(String from, String to) {
        int[][] edits = new int[from.length() + 1][to.length() + 1];
        for (int i = 0; i <= from.length(); i++) {
            for (int j = 0; j <= to.length(); j++) {
                if (i == 0 || j == 0) {
                    edits[i][j] = i + j;
                    continue;
                }
                int replaced = edits[i - 1][j - 1] + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                edits[i][j] = Math.min(replaced, Math.min(edits[i - 1][j], edits[i][j - 1]) + 1);
                if (i > 1
                        && j > 1
                        && from.charAt(i - 1) == to.charAt(j - 2)
                        && from.charAt(i - 2) == to.charAt(j - 1)) {
                    edits[i][j] = Math.min(edits[i][j], edits[i - 2][j - 2] + 1);
                }
            }
        }
        return edits[from.length()][to.length()];
    }
}
