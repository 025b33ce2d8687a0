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
 * Reports failed replicas to the controller, if the image still relies on them: their log is offline, corrupt, or could
 * not be created. Each check derives its report from the logs and the image alone, so the next check repeats a lost
 * one.
 *
 * <p>Confined to the shard's thread. At most one report is in flight.
 */
final class FailureReports {

    private static final Logger LOG = LoggerFactory.getLogger(FailureReports.class);

    private static final long TIMEOUT_MS = 5_000;

    /** Bounds one request. The next check reports the remaining replicas. */
    private static final int MAX_REPLICAS = 1_000;

    private final Context shard;
    private final ControllerClient controller;
    private final int nodeId;
    private boolean inFlight;

    FailureReports(Context shard, ControllerClient controller, int nodeId) {
        this.shard = shard;
        this.controller = controller;
        this.nodeId = nodeId;
    }

    /** Checks for failed replicas, and reports them if there are any. */
    void look(HostedPartitions partitions) {
        long nowMs = System.currentTimeMillis();
        long brokerEpoch = partitions.brokerEpoch();
        if (inFlight || brokerEpoch < 0) {
            return;
        }
        List<FailedReplica> failed = new ArrayList<>();
        for (PartitionLog log : partitions.shardLog().partitions()) {
            if (!log.isOnline()) { // keep this loop cheap: there may be tens of thousands of logs
                HostedPartition hosted = partitions.hosted(Housekeeping.key(log));
                // The last replica keeps leading while it waits for space, because nothing would elect it again.
                add(failed, Housekeeping.key(log), log.awaitsSpace(), hosted != null && hosted.isCorrupt(), partitions);
            }
        }
        for (HostedPartition hosted : partitions.all()) {
            if (!hosted.log().isOnline()) {
                continue; // offline logs were handled by the previous loop
            }
            if (hosted.isCorrupt()) {
                add(failed, hosted.key(), true, true, partitions);
            } else if (!hosted.log().hasRoomForCopies(nowMs) && partitions.isInSyncWithOthers(hosted.key())) {
                // Report a replica whose disk is full, or producers would wait for it. The last in-sync replica keeps
                // leading.
                add(failed, hosted.key(), true, false, partitions);
            }
        }
        for (TopicIdPartition unopened : partitions.unopened()) {
            // As with a corrupt log, the last replica keeps leading, because a later attempt may open the log.
            add(failed, HostedPartitions.key(unopened), true, false, partitions);
        }
        if (failed.isEmpty()) {
            return;
        }
        inFlight = true;
        LOG.warn(
                "{} replicas on this node have failed or have no room; the controller is asked to rely on others",
                failed.size());
        controller
                .submit(new ReportFailedReplicas(nodeId, brokerEpoch, failed), TIMEOUT_MS)
                .onComplete(done -> shard.runOnContext(answered -> {
                    inFlight = false;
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
        if (failed.size() < MAX_REPLICAS && partitions.isToBeReported(key, isReadable, isCorrupt)) {
            failed.add(new FailedReplica(key.topicId(), key.partition(), isReadable));
        }
    }
}
