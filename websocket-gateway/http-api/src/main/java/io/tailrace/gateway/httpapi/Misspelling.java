// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import io.tailrace.protocol.text.EditDistance;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Finds the known name that is most likely meant by a misspelled one, for "did you mean" messages. */
final class Misspelling {

    /** A name counts as a misspelling of a known name if it has at most one wrong letter per this many letters. */
    private static final int LETTERS_PER_MISTAKE = 4;

    private Misspelling() {}

    static Optional<String> of(String name, Collection<String> known) {
        return known.stream()
                .sorted()
                .filter(it -> Math.abs(it.length() - name.length()) <= it.length() / LETTERS_PER_MISTAKE)
                .filter(it -> EditDistance.between(name, it) <= it.length() / LETTERS_PER_MISTAKE)
                .min(Comparator.comparingInt(it -> EditDistance.between(name, it)));
    }
}
