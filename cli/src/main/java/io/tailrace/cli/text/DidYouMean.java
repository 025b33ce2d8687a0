// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.text;

import io.tailrace.protocol.text.EditDistance;
import java.util.Collection;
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

    /**
     * Returns the known name that is most similar to the unknown one, by edit distance. Returns empty if no name is
     * close enough to be a likely typo.
     */
    public static Optional<String> closest(String unknown, Collection<String> known) {
        String best = null;
        int fewest = unknown.length() < 6 ? 2 : Math.max(2, unknown.length() / 4) + 1;
        for (String name : known) {
            int edits = EditDistance.between(unknown, name);
            if (edits < fewest && edits < name.length()) {
                fewest = edits;
                best = name;
            }
        }
        return Optional.ofNullable(best);
    }
}
