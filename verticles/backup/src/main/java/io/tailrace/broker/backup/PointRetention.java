// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.PointName;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides which restore points are kept: all of the last hour, one a minute for a day, then one an hour, and the last
 * before each deletion of a topic. The newest point that is older than the retention is kept too. So every moment
 * within the retention can be restored, and the newest point is never deleted.
 */
final class PointRetention {

    static final long HOUR_MS = 3_600_000;

    private static final long MINUTE_MS = 60_000;
    private static final long DAY_MS = 24 * HOUR_MS;

    private PointRetention() {}

    /** Returns the catalogs to keep. Both lists are sorted oldest first. */
    static List<PointName> kept(List<PointName> all, long nowMs, long retentionMs) {
        List<PointName> kept = new ArrayList<>();
        PointName laterPoint = null;
        boolean precedesDeletion = false;
        for (PointName it : all.reversed()) {
            boolean isExpired = it.isComplete() && it.timeMs() <= nowMs - retentionMs;
            if (laterPoint == null
                    || isExpired
                    || it.followsDeletion()
                    || (it.isComplete() && (precedesDeletion || !isCoveredBy(it, laterPoint, nowMs)))) {
                kept.add(it);
            }
            if (isExpired) {
                break;
            }
            precedesDeletion = it.followsDeletion() || (precedesDeletion && !it.isComplete());
            laterPoint = it.isComplete() ? it : laterPoint;
        }
        return List.copyOf(kept.reversed());
    }

    private static boolean isCoveredBy(PointName point, PointName later, long nowMs) {
        long ageMs = nowMs - point.timeMs();
        long stepMs = ageMs > DAY_MS ? HOUR_MS : MINUTE_MS;
        return ageMs > HOUR_MS && point.timeMs() / stepMs == later.timeMs() / stepMs;
    }
}
