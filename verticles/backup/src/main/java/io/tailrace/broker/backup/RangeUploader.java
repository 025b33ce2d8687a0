// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static java.util.Objects.requireNonNull;

import io.tailrace.broker.backup.BackupCall.Reached;
import io.tailrace.broker.backup.BackupCall.UploadRanges;
import io.tailrace.broker.backup.BackupCall.Uploaded;
import io.tailrace.broker.backup.BackupCall.Wanted;
import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Extent;
import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.cluster.bus.PartitionKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Asks the leaders to upload ranges of their logs, and checks that the objects have arrived. Blocks. */
record RangeUploader(BackupFolder folder, BackupNodes nodes) {

    /**
     * The timeout of an upload call. It is long, because a node finishes its current object after the call's time
     * limit, which takes a while on a slow link. A store that hangs causes an error much sooner.
     */
    private static final long TIMEOUT_MS = 1_200_000;

    /**
     * @param reached the result for each partition whose upload a leader has started
     * @param failures one for each node that stopped because of an error
     * @param tombstoneHoldMs that of each node that has responded
     */
    record Results(Map<PartitionKey, Reached> reached, List<String> failures, Map<Integer, Long> tombstoneHoldMs) {}

    /** Has each leader upload its ranges in list order, for about {@code budgetMs}. */
    Results upload(List<Wanted> ranges, ClusterCut cut, long timeMs, long budgetMs) {
        Map<Integer, UploadRanges> calls = new TreeMap<>();
        ranges.forEach(range -> calls.computeIfAbsent(
                        requireNonNull(cut.bounds().get(range.partition())).leader(),
                        node -> new UploadRanges(folder.name(), timeMs, budgetMs, new ArrayList<>()))
                .ranges()
                .add(range));
        Results results = new Results(new HashMap<>(), new ArrayList<>(), new HashMap<>());
        nodes.ask(calls, TIMEOUT_MS).forEach((node, response) -> {
            Uploaded uploaded = response instanceof BackupCall.Declined declined
                    ? new Uploaded(List.of(), declined.reason())
                    : visible((Uploaded) response);
            Iterator<Wanted> asked = requireNonNull(calls.get(node)).ranges().iterator();
            uploaded.ranges()
                    .forEach(reached -> results.reached().put(asked.next().partition(), reached));
            results.tombstoneHoldMs().put(node, uploaded.tombstoneHoldMs());
            if (!uploaded.failure().isEmpty()) {
                results.failures().add("node " + node + ": " + uploaded.failure());
            }
        });
        return results;
    }

    /**
     * Checks that the controller can read an object that a node has uploaded, and otherwise returns a failure. This
     * detects nodes that write to different stores, whose backup could not be restored.
     */
    private Uploaded visible(Uploaded uploaded) {
        Optional<Extent> any =
                uploaded.ranges().stream().flatMap(it -> it.extents().stream()).findFirst();
        try {
            if (any.isPresent()) {
                folder.probe(BackupFolder.DATA, any.get().object());
            }
            return uploaded;
        } catch (IOException failed) {
            return new Uploaded(
                    List.of(),
                    failed instanceof DamagedObjectException damaged && damaged.isMissing()
                            ? "its objects are not in the controller's store; all nodes must share one backup.to"
                            : Deadlines.reason(failed));
        }
    }
}
