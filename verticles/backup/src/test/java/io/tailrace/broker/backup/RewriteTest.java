// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.backup.format.Extent;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.cluster.bus.PartitionKey;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

final class RewriteTest {

    @Test
    void aCompactedLogIsUploadedAgainWhenManySmallExtentsCannotBeMerged() {
        assertThat(due(unmergeable(100, 300))).isEmpty();
        assertThat(due(unmergeable(130, 300))).contains(new Rewrite(0, 130, Extent.FINAL, 0, List.of()));
    }

    @Test
    void aLargeLogIsNotUploadedAgainForTheNumberOfItsExtents() {
        assertThat(due(unmergeable(1_000, 1 << 20).renewed())).isEmpty();
    }

    private static Optional<Rewrite> due(PartitionCopy copy) {
        return Rewrite.due(copy, true, 16 << 20, 0, 0);
    }

    private static PartitionCopy unmergeable(int count, int bytes) {
        List<Extent> extents = IntStream.range(0, count)
                .mapToObj(i -> new Extent(new ObjectId(i, i), 0, bytes, i, i + 1L, Extent.FINAL))
                .toList();
        return PartitionCopy.empty(new PartitionKey(new Uuid(1, 1), "table", 0), 0, 0)
                .continued(extents, 0, 0, 0);
    }
}
