// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import java.util.Collection;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;

/**
 * Validates topic names. Kafka replaces {@code .} with {@code _} in metric names, so two names that differ only in
 * these characters cannot both exist. Neither can names that differ only in case, if they would share a directory.
 *
 * <p>Indexes the names that may collide, so that a check need not scan all topics.
 */
final class TopicNames {

    private final Map<String, TreeSet<String>> colliding = new HashMap<>();

    private final boolean ignoreCase;

    TopicNames(boolean ignoreCase) {
        this.ignoreCase = ignoreCase;
    }

    private boolean mayCollide(String name) {
        return ignoreCase || Topic.hasCollisionChars(name);
    }

    private String unify(String name) {
        return Topic.unifyCollisionChars(ignoreCase ? name.toLowerCase(Locale.ROOT) : name);
    }

    void reset(Collection<String> names) {
        colliding.clear();
        names.forEach(this::add);
    }

    void add(String name) {
        if (mayCollide(name)) {
            colliding.computeIfAbsent(unify(name), any -> new TreeSet<>()).add(name);
        }
    }

    void remove(String name) {
        if (mayCollide(name)) {
            colliding.computeIfPresent(unify(name), (any, names) -> {
                names.remove(name);
                return names.isEmpty() ? null : names;
            });
        }
    }

    /** Returns the reason why this name collides with that of an existing topic. */
    Optional<String> collision(String name) {
        TreeSet<String> names = mayCollide(name) ? colliding.get(unify(name)) : null;
        return names == null
                ? Optional.empty()
                : names.stream()
                        .filter(other -> !other.equals(name))
                        .findFirst()
                        .map(other -> describe(name, other));
    }

    private static String describe(String name, String other) {
        return "Topic '" + name + "' collides with topic '" + other + "': "
                + (Topic.unifyCollisionChars(name).equals(Topic.unifyCollisionChars(other))
                        ? "names that differ only in '.' and '_' share their metrics."
                        : "the file system of the log directories ignores case.");
    }

    /**
     * Returns the reason why a name is invalid: its length, an illegal character, or that it is {@code .} or
     * {@code ..}.
     */
    static Optional<String> defect(String name) {
        try {
            Topic.validate(name);
            return Optional.empty();
        } catch (InvalidTopicException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}
