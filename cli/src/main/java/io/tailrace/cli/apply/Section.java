// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.apply;

import io.tailrace.cli.plan.Change;
import io.tailrace.cli.plan.Existing;
import io.tailrace.protocol.owner.ObjectName;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The requests for one kind of object. */
public interface Section {

    /** Receives the cluster's result for a change. */
    @FunctionalInterface
    interface Results {
        void add(ObjectName object, short errorCode, @Nullable String message);

        default void reject(Change change, String reason) {
            add(change.object(), Errors.INVALID_REQUEST.code(), reason);
        }
    }

    /** Returns the names of all objects that users have created. */
    Collection<String> names();

    /** Returns the named objects that exist, and possibly others. Throws an exception if one cannot be read. */
    Map<String, Existing> read(Collection<String> names);

    /** Validates all changes of this kind, which are in the order of the plan. It changes nothing. */
    void check(List<Change> changes, Results results);

    /** Makes changes of one stage. */
    void apply(List<Change> changes, Results results);

    /** Completes changes after the last stage, with work whose failure must not delay other changes. */
    default void finish(List<Change> changes) {}
}
