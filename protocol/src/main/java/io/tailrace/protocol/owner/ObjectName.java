// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.owner;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Identifies something that a cluster file can declare. */
public record ObjectName(Kind kind, String name) implements Comparable<ObjectName> {

    /** The kinds in the order of their creation: a user can log in only when its limits and rules exist. */
    public enum Kind {
        TOPIC,
        GROUP,
        SUBJECT,
        QUOTA,
        RULE,
        USER;

        /** Returns the word that the metadata stores and that commands print. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }

        public ObjectName named(String name) {
            return new ObjectName(this, name);
        }
    }

    /** Reverses {@link #key}. Returns empty for a kind that this release does not know. */
    public static Optional<ObjectName> parse(String key) {
        return Stream.of(Kind.values())
                .filter(kind -> key.startsWith(kind.word() + " "))
                .map(kind -> kind.named(key.substring(kind.word().length() + 1)))
                .findFirst();
    }

    public String key() {
        return kind.word() + " " + name;
    }

    @Override
    public int compareTo(ObjectName other) {
        return kind == other.kind ? name.compareTo(other.name) : kind.compareTo(other.kind);
    }
}
