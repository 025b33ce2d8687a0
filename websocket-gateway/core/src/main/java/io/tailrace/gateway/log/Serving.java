// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.gateway.session.Chunk;
import io.tailrace.gateway.wire.View;
import io.vertx.core.buffer.Buffer;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * Delivers the new records of a partition to the subscribers at its end, a few subscribers per task. So other work on
 * the event loop, including that of Kafka clients, does not wait for ten thousand socket writes.
 */
final class Serving {

    /** The number of subscribers to serve before other tasks may run, which is about a millisecond of writing. */
    private static final int AT_ONCE = 128;

    private static final TailMember[] NOBODY = {};

    private final int partition;
    private final Map<View, FilterGroup> cohorts;
    private final Executor later;
    private final Iterator<Map.Entry<View, List<Chunk<Buffer>>>> views;

    /**
     * The subscribers with one filter and encoding that are being served now. The next two fields hold their records
     * and a snapshot of the subscribers.
     */
    private FilterGroup cohort = new FilterGroup(false);

    private List<Chunk<Buffer>> chunks = List.of();
    private TailMember[] members = NOBODY;
    private int served;

    /**
     * @param cohorts the subscribers by filter and encoding. The map may change during the delivery; a subscriber that
     *     joins meanwhile already has these records
     */
    Serving(int partition, Map<View, FilterGroup> cohorts, Map<View, List<Chunk<Buffer>>> chunks, Executor later) {
        this.partition = partition;
        this.cohorts = cohorts;
        this.later = later;
        this.views = chunks.entrySet().iterator();
    }

    void run(Runnable done) {
        for (int i = 0; i < AT_ONCE; i++) {
            while (served == members.length) {
                if (!views.hasNext()) {
                    done.run();
                    return;
                }
                turnTo(views.next());
            }
            serve(members[served++]);
        }
        later.execute(() -> run(done));
    }

    private void turnTo(Map.Entry<View, List<Chunk<Buffer>>> next) {
        FilterGroup found = cohorts.get(next.getKey());
        served = 0;
        members = NOBODY;
        if (found != null && !found.isNew()) {
            cohort = found;
            chunks = next.getValue();
            members = found.members();
        }
    }

    private void serve(TailMember member) {
        for (Chunk<Buffer> chunk : chunks) {
            if (cohort.contains(member)) {
                member.onTail(partition, chunk);
            }
        }
    }
}
