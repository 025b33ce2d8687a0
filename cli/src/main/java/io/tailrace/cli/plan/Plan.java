// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import io.tailrace.protocol.owner.ObjectName;
import io.tailrace.protocol.owner.Ownership;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a run does: first the claims, then the stages, then the releases. So the cluster knows the owner of everything that
 * an interrupted run has created, or has not yet removed.
 *
 * @param stages each has changes of one kind and action that do not depend on each other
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
