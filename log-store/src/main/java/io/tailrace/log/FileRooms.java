// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.util.HashMap;
import java.util.Map;

/**
 * The logs with preallocated space after their batches. Idle logs release that space, because other programs read these files
 * too.
 */
final class FileRooms {

    private static final long NOT_LOOKED_AT = -1;

    /** Where each log ended when it was last looked at. */
    private final Map<PartitionLog, Long> ends = new HashMap<>();

    void made(PartitionLog log) {
        ends.putIfAbsent(log, NOT_LOOKED_AT);
    }

    /** Has the logs give back their room that were not written to since the last look. */
    void look() {
        ends.entrySet().removeIf(entry -> {
            PartitionLog log = entry.getKey();
            if (entry.getValue() != log.logEndOffset()) {
                entry.setValue(log.logEndOffset());
                return false;
            }
            log.state().giveRoomBack();
            return true;
        });
    }
}
