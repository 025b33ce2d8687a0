// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.Incident;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The incidents of a backup, oldest first. Each is logged once, and repetitions are merged into it. */
final class IncidentLog {

    private static final Logger LOG = LoggerFactory.getLogger(IncidentLog.class);

    /**
     * The maximum size of the list, which is stored in every catalog. Further incidents about partitions and topics are
     * only logged.
     */
    private static final int MAX_INCIDENTS = 50;

    private final List<Incident> incidents;

    IncidentLog(List<Incident> stored) {
        this.incidents = new ArrayList<>(stored);
    }

    List<Incident> list() {
        return List.copyOf(incidents);
    }

    void add(Incident incident) {
        for (int i = 0; i < incidents.size(); i++) {
            Incident earlier = incidents.get(i);
            if (earlier.kind() == incident.kind() && earlier.subject().equals(incident.subject())) {
                incidents.set(i, incident.merge(earlier));
                return;
            }
        }
        LOG.error("backup problem: {}", incident.message());
        if (incidents.size() < MAX_INCIDENTS || incident.subject().isEmpty()) {
            incidents.add(incident);
        }
    }

    /**
     * Removes the incidents that the operator has cleared, and those about damaged restore points that have expired.
     */
    void remove(long clearedMs, long expiredMs) {
        incidents.removeIf(it -> it.timeMs() <= clearedMs || (!it.isProblem() && it.timeMs() < expiredMs));
    }

    /** Moves incidents back that seem to lie ahead, as after the clock was set back. No operator could clear them. */
    void limitTo(long nowMs) {
        incidents.replaceAll(
                it -> it.timeMs() > nowMs ? new Incident(it.kind(), it.subject(), it.from(), it.to(), nowMs) : it);
    }
}
