// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest.FailedReplica;
import io.tailrace.cluster.metadata.ControllerRequest.ReportFailedReplicas;
import io.tailrace.log.PartitionLog;
import io.vertx.core.Context;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicIdPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports to the controller the replicas here that the image trusts and that have failed: their log is offline, corrupt, or could not be created. What to
 * report follows from logs and image alone, so nothing has to be remembered, and a report that was lost is repeated by the next look.
 *
 * <p>On the shard's thread. One report is under way at a time.
 */
final class FailureReports {

    private static final Logger LOG = LoggerFactory.getLogger(FailureReports.class);

    private static final long TIMEOUT_MS = 5_000;

    /** Bounds one request; the rest follows with the next. */
    private static final int REPLICAS_MOST = 1_000;

    private final Context shard;
    private final ControllerClient controller;
    private final int nodeId;
    private boolean underWay;

    FailureReports(Context shard, ControllerClient controller, int nodeId) {
        this.shard = shard;
        this.controller = controller;
        this.nodeId = nodeId;
    }

    /** Checks for failed replicas, and reports them if there are any. */
    void look(HostedPartitions partitions) {
        long nowMs = System.currentTimeMillis();
        long brokerEpoch = partitions.brokerEpoch();
        if (underWay || brokerEpoch < 0) {
            return;
        }
        List<FailedReplica> failed = new ArrayList<>();
        for (PartitionLog log : partitions.shardLog().partitions()) {
            if (!log.isOnline()) { // and no more for each log: there may be ten thousands
                HostedPartition hosted = partitions.hosted(Housekeeping.key(log));
                add(failed, Housekeeping.key(log), false, hosted != null && hosted.isCorrupt(), partitions);
            }
        }
        for (HostedPartition hosted : partitions.all()) {
            if (!hosted.log().isOnline()) {
                continue; // it is on the list
            }
            if (hosted.isCorrupt()) {
                add(failed, hosted.key(), true, true, partitions);
            } else if (!hosted.log().hasRoomForCopies(nowMs) && partitions.isInSyncWithOthers(hosted.key())) {
                // Else producers would wait for room here, or for this replica. The last in sync leads on.
                add(failed, hosted.key(), true, false, partitions);
            }
        }
        for (TopicIdPartition unopened : partitions.unopened()) {
            // As with a corrupt log: the last replica leads on, for the log may be there in a while.
            add(failed, HostedPartitions.key(unopened), true, false, partitions);
        }
        if (failed.isEmpty()) {
            return;
        }
        underWay = true;
        LOG.warn(
                "{} replicas on this node have failed or have no room; the controller is asked to rely on others",
                failed.size());
        controller
                .submit(new ReportFailedReplicas(nodeId, brokerEpoch, failed), TIMEOUT_MS)
                .onComplete(done -> shard.runOnContext(answered -> {
                    underWay = false;
                    if (done.failed() || !isOk(done.result())) {
                        LOG.warn("could not report failed replicas to the controller yet, retrying: {}", done);
                    }
                }));
    }

    private static boolean isOk(ControllerReply reply) {
        return reply instanceof ControllerReply.Done it && it.outcome().isOk();
    }

    private static void add(
            List<FailedReplica> failed,
            PartitionKey key,
            boolean isReadable,
            boolean isCorrupt,
            HostedPartitions partitions) {
        if (failed.size() < REPLICAS_MOST && partitions.isToBeReported(key, isReadable, isCorrupt)) {
            failed.add(new FailedReplica(key.topicId(), key.partition(), isReadable));
        }
    }
}
