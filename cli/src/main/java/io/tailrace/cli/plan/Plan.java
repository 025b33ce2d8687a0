// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import io.tailrace.protocol.owner.ObjectName;
import io.tailrace.protocol.owner.Ownership;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The steps of one run, in their order. The owner is recorded before an object is created, and removed after it is deleted,
 * so an interrupted run leaves no object without its owner.
 *
 * @param claims the ownerships to record before the first change
 * @param stages the changes, in groups of one kind and action whose members do not depend on each other
 * @param releases the ownerships to remove or narrow after the last change
 * @param drift the differences that the run leaves
 * @param errors why the file cannot be applied
 * @param missingConsent the errors for changes that can delete records, and that the user has not allowed
 */
public record Plan(
        List<Transfer> claims,
        List<List<Change>> stages,
        List<Transfer> releases,
        List<Drift> drift,
        List<String> errors,
        List<String> missingConsent) {

    /** Replaces an ownership, unless another run has changed it. Null stands for no owner. */
    public record Transfer(ObjectName object, @Nullable Ownership expected, @Nullable Ownership wanted) {}

    /** A difference between the file and the cluster, with the way to remove it. */
    public record Drift(ObjectName object, String reason) {}

    public List<Change> changes() {
        return stages.stream().flatMap(List::stream).toList();
    }
}
