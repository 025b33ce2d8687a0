// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ControllerRequest.ChangeOwners;
import io.tailrace.cluster.metadata.ControllerRequest.OwnerChange;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.Owners;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;

/** Decides changes of {@link Owners}. All changes of a request happen, or none. */
final class OwnerChanges {

    /** The limit for the estimated heap size of all ownerships. */
    static final long MAX_BYTES = 16 << 20;

    private static final int ENTRY_BYTES = 100;

    private OwnerChanges() {}

    static Outcome decide(ChangeOwners request, Draft draft) {
        List<ConfigChanged> records = new ArrayList<>();
        long growth = 0;
        for (OwnerChange change : request.changes()) {
            String object = change.object();
            String current = Owners.of(object, draft.image());
            if (current.equals(change.wanted())) {
                continue;
            }
            if (!current.equals(change.expected())) {
                return Outcome.refused(
                        Errors.INVALID_UPDATE_VERSION, "Another run has changed the ownership of " + object + ".");
            }
            growth += Math.max(0, bytes(object, change.wanted()) - bytes(object, current));
            records.add(
                    change.wanted().isEmpty()
                            ? new ConfigChanged(Owners.target(object), Map.of(), List.of(object))
                            : new ConfigChanged(Owners.target(object), Map.of(object, change.wanted()), List.of()));
        }
        if (growth > 0
                && growth
                                + Owners.all(draft.image())
                                        .mapToLong(it -> bytes(it.getKey(), it.getValue()))
                                        .sum()
                        > MAX_BYTES) {
            return Outcome.refused(
                    Errors.POLICY_VIOLATION,
                    "The records of owners would exceed " + (MAX_BYTES >> 20)
                            + " MiB. Prune objects, or use rules with prefixes.");
        }
        return draft.emit(records);
    }

    private static long bytes(String object, String ownership) {
        return ownership.isEmpty() ? 0 : (long) ENTRY_BYTES + object.length() + ownership.length();
    }
}
