// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.schedule;

import io.tailrace.broker.tools.Guide;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The guide's first example needs kcat. */
@Timeout(600)
@Tag("foreign-clients")
final class ScheduleGuideIT {
    @Test
    void theFirstExampleWorks() throws Exception {
        try (Guide guide = Guide.open("guides/schedules.md")) {
            guide.follow("## Let a booking expire");
        }
    }
}
