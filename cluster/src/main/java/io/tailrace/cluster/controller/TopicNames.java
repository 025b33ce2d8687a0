// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;

/**
 * Validates topic names. Kafka replaces {@code .} with {@code _} in metric names, so two names that differ only in
 * these characters cannot both exist.
 *
 * <p>Indexes the names with such a character, so that a check need not scan all topics.
 */
final class TopicNames {

    private final Map<String, TreeSet<String>> colliding = new HashMap<>();

    void reset(Collection<String> names) {
        colliding.clear();
        names.forEach(this::add);
    }

    void add(String name) {
        if (Topic.hasCollisionChars(name)) {
            colliding
                    .computeIfAbsent(Topic.unifyCollisionChars(name), any -> new TreeSet<>())
                    .add(name);
        }
    }

    void remove(String name) {
        if (Topic.hasCollisionChars(name)) {
            colliding.computeIfPresent(Topic.unifyCollisionChars(name), (any, names) -> {
                names.remove(name);
                return names.isEmpty() ? null : names;
            });
        }
    }

    /** Returns an existing name that collides with this one. */
    Optional<String> collision(String name) {
        TreeSet<String> names = Topic.hasCollisionChars(name) ? colliding.get(Topic.unifyCollisionChars(name)) : null;
        return names == null
                ? Optional.empty()
                : names.stream().filter(other -> !other.equals(name)).findFirst();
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
