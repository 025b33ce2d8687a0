// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import io.tailrace.cluster.metadata.Outcome;
import java.util.SortedMap;

/** The levels of this process's loggers, as a resource that can be described and altered (KIP-412). Thread-safe. */
public interface LoggerLevels {

    /** Returns the level in force of every logger there is, the root logger as {@code root}. */
    SortedMap<String, String> levels();

    /** Validates the arguments of {@link #set}. */
    Outcome checkSet(String logger, String level);

    /** Sets a level until the process ends. Call {@link #checkSet} first. */
    void set(String logger, String level);

    /** Validates the argument of {@link #unset}. */
    Outcome checkUnset(String logger);

    /** Makes a logger inherit its parent's level again. Call {@link #checkUnset} first. */
    void unset(String logger);
}
