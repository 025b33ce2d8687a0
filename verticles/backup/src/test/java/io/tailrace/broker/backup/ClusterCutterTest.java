// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.access.AccessImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.view.ViewDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class ClusterCutterTest {

    @Test
    void theEndOfAViewIsReadBeforeThatOfItsSource() throws IOException {
        List<PartitionImage> one = List.of(PartitionImage.created(0, List.of(1)));
        TopicImage source = new TopicImage("source", new Uuid(1, 1), one, Map.of());
        TopicImage view = new TopicImage("view", new Uuid(2, 2), one, Map.of(ViewDefinition.SOURCE, "source"));
        ClusterImage image = new ClusterImage(
                "c",
                1,
                1,
                Map.of("source", source, "view", view),
                Map.of(source.id(), "source", view.id(), "view"),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                0,
                AccessImage.EMPTY);
        List<List<String>> asked = new ArrayList<>();
        BackupNodes node = (calls, timeoutMs) -> {
            if (!(calls.get(1) instanceof BackupCall.FindOffsets find)) {
                return Map.of();
            }
            asked.add(find.parts().stream().map(it -> it.partition().topic()).toList());
            return Map.of(
                    1,
                    new BackupCall.FoundOffsets(Collections.nCopies(find.parts().size(), 0L)));
        };

        new ClusterCutter(() -> image, node, 1, false).cut();

        assertThat(asked.subList(1, asked.size())).containsExactly(List.of("view"), List.of("source"));
    }
}
