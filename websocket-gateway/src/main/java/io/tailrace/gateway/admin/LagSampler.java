// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.access.Visitor;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the lag of every group in the cluster, for {@link LagHistory}. Belongs to one event loop. */
public final class LagSampler {

    private static final Logger LOG = LoggerFactory.getLogger(LagSampler.class);

    private final Visitor node;
    private final KafkaApis apis;
    private final PartitionStats stats;
    private final GroupOffsets offsets;
    private final SharePages shares;
    private final GroupLag lag;
    private final LagHistory history;

    LagSampler(
            Visitor node,
            KafkaApis apis,
            PartitionStats stats,
            GroupOffsets offsets,
            SharePages shares,
            GroupLag lag,
            LagHistory history) {
        this.node = node;
        this.apis = apis;
        this.stats = stats;
        this.offsets = offsets;
        this.shares = shares;
        this.lag = lag;
        this.history = history;
    }

    /** Takes a sample if one is due. Call it periodically. */
    public void tick() {
        if (history.isDue()) {
            sample(System.currentTimeMillis())
                    .onSuccess(history::add)
                    .onFailure(lost -> LOG.debug("no sample of the groups' lag", lost));
        }
    }

    private Future<Map<String, LagHistory.Point>> sample(long nowMs) {
        return apis.ask(node, 5, new ListGroupsRequestData(), ListGroupsResponseData.class)
                .compose(response -> {
                    List<String> shared = ids(response, SharePages::isShared);
                    List<String> others = ids(response, group -> !SharePages.isShared(group));
                    // Partitions are sampled even without groups, to record the disks of nodes that may go offline.
                    return Future.all(offsets.committed(node, others), shares.positions(node, shared), stats.sample());
                })
                .compose(both -> {
                    Map<String, List<GroupOffsets.Committed>> positions = new HashMap<>(both.resultAt(0));
                    positions.putAll(both.resultAt(1));
                    return points(nowMs, positions);
                });
    }

    private static List<String> ids(ListGroupsResponseData response, Predicate<ListedGroup> isWanted) {
        return response.groups().stream()
                .filter(isWanted)
                .map(ListedGroup::groupId)
                .toList();
    }

    private Future<Map<String, LagHistory.Point>> points(
            long nowMs, Map<String, List<GroupOffsets.Committed>> committed) {
        Map<String, LagHistory.Point> points = new HashMap<>();
        List<Future<?>> asked = new ArrayList<>();
        committed.forEach((group, positions) -> asked.add(lag.ms(positions)
                .onSuccess(behindMs -> points.put(group, LagHistory.Point.of(nowMs, behindMs, positions)))));
        return Future.join(asked).map(points);
    }
}
