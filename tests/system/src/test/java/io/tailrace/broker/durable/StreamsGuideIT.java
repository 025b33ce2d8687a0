// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import io.tailrace.broker.tools.Guide;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
@Tag("cluster")
final class StreamsGuideIT {

    @Test
    void allExamplesWork() throws Exception {
        try (Guide guide = Guide.open("guides/durable-streams.md")) {
            guide.follow("## A page that survives a reload");
            guide.follow("## Write and resume a stream");
            guide.follow("## Write only if a key is unchanged");
            guide.follow("## The topic");
        }
    }
}
