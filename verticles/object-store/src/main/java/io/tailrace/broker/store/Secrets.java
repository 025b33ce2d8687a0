// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The secrets that a node has for a store.
 *
 * @param current empty if the store is not to be encrypted
 * @param previous the secrets that are being replaced; {@link #NONE} stands for unencrypted objects
 */
public record Secrets(Optional<String> current, List<String> previous) {
    public static final String NONE = "none";

    public static Secrets of(Optional<String> current) {
        return new Secrets(current, List.of());
    }

    /** Returns all secrets from which keys are derived, the current one first. */
    public List<String> all() {
        return Stream.concat(current.stream(), previous.stream().filter(it -> !it.equals(NONE)))
                .distinct()
                .toList();
    }

    /** Omits the secrets, so that they never reach a log. */
    @Override
    public String toString() {
        return "Secrets[hidden]";
    }
}
