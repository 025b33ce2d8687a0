// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.tailrace.cluster.bus.FollowerTurn;
import io.tailrace.cluster.bus.PartitionKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Orders the partitions of a follower's fetch request fairly. The leader fills its size-limited response in request
 * order, so a few partitions with a large backlog could starve the others until they drop out of the ISR. Partitions
 * that have received records are therefore moved to the end, with the most recently served one last.
 */
final class FetchOrder {

    /** The partitions that have received records and may have more to copy, the most recent last. */
    private final Set<PartitionKey> served = new LinkedHashSet<>();

    /**
     * Returns the partitions' fetch positions in the order in which the request must list them: those that were served
     * most recently come last.
     */
    List<FollowerTurn.Position> of(List<FollowerTurn.Position> positions) {
        if (served.isEmpty()) {
            return positions;
        }
        List<FollowerTurn.Position> ordered = new ArrayList<>(positions.size());
        Map<PartitionKey, FollowerTurn.Position> last = new HashMap<>();
        for (FollowerTurn.Position position : positions) {
            if (served.contains(position.partition())) {
                last.put(position.partition(), position);
            } else {
                ordered.add(position);
            }
        }
        served.removeIf(partition -> !last.containsKey(partition));
        served.forEach(partition -> ordered.add(last.get(partition)));
        return ordered;
    }

    /** Records which partitions have received records in a response. */
    void answered(List<FollowerTurn.Answer> answers) {
        for (FollowerTurn.Answer answer : answers) {
            if (answer.records().hasRemaining()) {
                served.remove(answer.partition());
                served.add(answer.partition());
            }
        }
    }
}
