// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.log.RecordTimes;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Computes a group's lag in records and in time. Belongs to one event loop. */
final class GroupLag {

    private final MetadataView metadata;
    private final RecordTimes times;

    GroupLag(MetadataView metadata, RecordTimes times) {
        this.metadata = metadata;
        this.times = times;
    }

    static long records(List<GroupOffsets.Committed> positions) {
        return positions.stream()
                .mapToLong(position -> Math.max(0, position.lag()))
                .sum();
    }

    /** Returns the committed offset of the partition with the largest lag, or null if no partition has any lag. */
    static GroupOffsets.@Nullable Committed most(List<GroupOffsets.Committed> positions) {
        return positions.stream()
                .filter(position -> position.lag() > 0)
                .max(Comparator.comparingLong(GroupOffsets.Committed::lag))
                .orElse(null);
    }

    /**
     * Returns a group's lag in milliseconds: the age of the first unread record in the partition with the most unread
     * records. It is 0 without lag, and -1 if unknown. Never fails.
     */
    Future<Long> ms(List<GroupOffsets.Committed> positions) {
        return positions.stream()
                .max(Comparator.comparingLong(GroupOffsets.Committed::lag))
                .map(this::ms)
                .orElse(Future.succeededFuture(0L));
    }

    /** Returns the age of the first unread record in one partition. */
    Future<Long> ms(GroupOffsets.Committed position) {
        if (position.lag() <= 0) {
            return Future.succeededFuture(position.lag());
        }
        return metadata.image()
                .topic(position.partition().topic())
                .map(topic ->
                        times.at(PartitionKey.of(topic, position.partition().partition()), position.offset()))
                .orElse(Future.succeededFuture(RecordTimes.UNKNOWN))
                .map(written ->
                        written == RecordTimes.UNKNOWN ? -1 : Math.max(0, System.currentTimeMillis() - written));
    }
}
