// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.owner;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The record that an owner has declared an object.
 *
 * @param settings the names of the object's settings that the owner has declared; none contains a space
 */
public record Ownership(String owner, Set<String> settings) {

    private static final Pattern OWNER = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._/-]{0,199}");

    public Ownership {
        settings = Collections.unmodifiableSet(new TreeSet<>(settings));
    }

    public static boolean isValidOwner(String name) {
        return OWNER.matcher(name).matches();
    }

    /** Reverses {@link #text}. */
    public static Ownership parse(String text) {
        List<String> words = List.of(text.split(" ", -1));
        return new Ownership(words.get(0), new TreeSet<>(words.subList(1, words.size())));
    }

    public String text() {
        return settings.isEmpty() ? owner : owner + " " + String.join(" ", settings);
    }
}
