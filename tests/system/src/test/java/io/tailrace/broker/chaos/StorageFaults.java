// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.Harm;
import io.tailrace.support.Minio;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/** Faults of the S3 server, of its objects, and of the nodes' segments. Each leaves at least one good copy. */
final class StorageFaults {

    private static final Pattern FAILURE_AGE = Pattern.compile("last failure (\\d+) s ago");
    private static final Pattern OBJECT = Pattern.compile("[^/]+/([^/.]+)\\.(\\d+)\\.\\d+/(\\d{20})-[^/]+");
    private static final Pattern RANGE = Pattern.compile("(\\S+): offsets (\\d+) to (\\d+) cannot be read");

    private final SecuredCluster cluster;
    private final ClusterStatus status;
    private final Referee referee;
    private final Minio minio;
    private final NodeFaults nodes;

    StorageFaults(SecuredCluster cluster, Minio minio, NodeFaults nodes) {
        this.cluster = cluster;
        this.status = new ClusterStatus(cluster);
        this.referee = cluster.referee;
        this.minio = minio;
        this.nodes = nodes;
    }

    void stopStore(Random random) throws Exception {
        referee.say("kill MinIO");
        minio.stop();
        try {
            expectOutage();
        } finally {
            minio.startAgain();
        }
    }

    void pauseStore(Random random) throws Exception {
        referee.say("pause MinIO");
        minio.pause();
        try {
            expectOutage();
        } finally {
            minio.resume();
        }
    }

    /** Tiering, {@code /readyz} and the backup must report the outage, while producers continue. */
    private void expectOutage() throws InterruptedException {
        long beganMs = referee.history.nowMs();
        Predicate<String> isNew = text -> FAILURE_AGE
                .matcher(text)
                .results()
                .anyMatch(age -> Long.parseLong(age.group(1)) * 1_000 < referee.history.nowMs() - beganMs - 1_000);
        status.expect(
                "tiering reports the outage",
                () -> status.tieringProblems().stream().anyMatch(isNew) ? "" : "it does not");
        status.expect("/readyz reports the outage", () -> {
            for (int node : cluster.running()) {
                if (isNew.test(cluster.get(node, "/readyz"))) {
                    return "";
                }
            }
            return "no node does";
        });
        status.expect(
                "the backup reports the outage",
                () -> status.backupProblems(NodeFaults.WITNESS).isEmpty() ? "it does not" : "");
        LogActivity.awaitWrites(referee);
    }

    void removeObject(Random random) throws Exception {
        spoilObject(random, true);
    }

    void damageObject(Random random) throws Exception {
        spoilObject(random, false);
    }

    /** Spoils an object whose records have left the leader. The cluster must write it again from the backup, and name its offsets until then. */
    private void spoilObject(Random random, boolean isRemoved) throws Exception {
        cluster.processes.expectError(Harm.DAMAGED_REMOTE_OBJECT.errors());
        TopicPartition partition = new TopicPartition(LogActivity.PAYMENTS, random.nextInt(2));
        Map.Entry<Long, String> object = referee.retry("an object of " + partition + " has left the leader", () -> {
            var found = objects(partition).floorEntry(cluster.offset(partition, OffsetSpec.earliestLocal()));
            return Optional.ofNullable(found).orElseThrow();
        });
        status.awaitBackupPoint();
        long last = object.getKey() - 1;
        String key = object.getValue();
        if (!referee.retry("the bucket is listed", () -> objects(partition)).containsValue(key)) {
            referee.say("skipped, because the object has expired");
            return;
        }
        byte[] damaged = minio.get(SecuredCluster.REMOTE_BUCKET, key);
        int position = (int) (random.nextDouble() * damaged.length);
        damaged[position] ^= (byte) (1 << random.nextInt(8));
        if (isRemoved) {
            referee.say("remove the object " + key + " of " + partition);
            minio.delete(SecuredCluster.REMOTE_BUCKET, key);
        } else {
            referee.say("change a bit at " + position + " of " + damaged.length + " in the object " + key + " of "
                    + partition);
            minio.put(SecuredCluster.REMOTE_BUCKET, key, damaged);
        }
        Callable<Boolean> isSound = () -> cluster.offset(partition, OffsetSpec.earliest()) > last
                || (objects(partition).containsValue(key)
                        && !Arrays.equals(minio.get(SecuredCluster.REMOTE_BUCKET, key), damaged));
        try (var reader = cluster.consumer(Map.of())) {
            reader.assign(List.of(partition));
            status.expect("the object is repaired or reported", () -> {
                reader.seek(partition, last);
                reader.poll(Duration.ofMillis(500));
                return isSound.call() || isReported(partition, last) ? "" : "it is neither";
            });
        }
        referee.await(
                "the object is repaired", () -> isSound.call() ? "" : "tiering reports " + status.tieringProblems());
        status.expect("the status forgets the repaired object", () -> isReported(partition, last) ? "it does not" : "");
    }

    private boolean isReported(TopicPartition partition, long offset) throws IOException, InterruptedException {
        return status.tieringProblems().stream()
                .flatMap(problem -> RANGE.matcher(problem).results())
                .anyMatch(it -> it.group(1).endsWith(partition.toString())
                        && Long.parseLong(it.group(2)) <= offset
                        && offset <= Long.parseLong(it.group(3)));
    }

    /** Returns the keys of a partition's objects by their end offsets. Offsets with two uploads are left out. */
    NavigableMap<Long, String> objects(TopicPartition partition) throws Exception {
        String topicId = cluster.describe(partition.topic()).topicId().toString();
        NavigableMap<Long, String> keys = new TreeMap<>();
        Set<Long> ambiguous = new HashSet<>();
        for (String key : minio.list(SecuredCluster.REMOTE_BUCKET).keySet()) {
            Matcher name = OBJECT.matcher(key);
            if (name.matches()
                    && name.group(1).equals(topicId)
                    && Integer.parseInt(name.group(2)) == partition.partition()
                    && keys.put(Long.valueOf(name.group(3)), key) != null) {
                ambiguous.add(Long.valueOf(name.group(3)));
            }
        }
        keys.keySet().removeAll(ambiguous);
        return keys;
    }

    /** Waits until the bucket has no objects of deleted topics. No client may be running. */
    void awaitNoGarbage() throws InterruptedException {
        referee.await("the objects of deleted topics are gone", () -> {
            Set<String> ids = cluster.admin().listTopics().listings().get().stream()
                    .map(it -> it.topicId().toString())
                    .collect(Collectors.toSet());
            return minio.list(SecuredCluster.REMOTE_BUCKET).keySet().stream()
                    .map(OBJECT::matcher)
                    .filter(name -> name.matches() && !ids.contains(name.group(1)))
                    .map(Matcher::group)
                    .limit(3)
                    .collect(Collectors.joining(", "));
        });
    }

    /**
     * Removes the oldest segments of a leader, as an operator with a full disk might, and elects it again. The store is
     * away meanwhile, so some of these records are only on the other replicas.
     */
    void removeSegments(Random random) throws Exception {
        List<TopicPartition> partitions = new ArrayList<>(LogActivity.PARTITIONS);
        Collections.shuffle(partitions, random);
        for (TopicPartition partition : partitions) {
            int node = referee.retry("the replicas are known", () -> replicas(partition))
                    .getFirst();
            if (nodes.mayStop(node)) {
                referee.say("kill MinIO");
                minio.stop();
                try {
                    removeSegments(partition, node);
                } finally {
                    minio.startAgain();
                }
                awaitUpload(partition);
                return;
            }
        }
        referee.say("skipped, because the witness is the preferred leader of all partitions");
    }

    private void removeSegments(TopicPartition partition, int node) throws Exception {
        cluster.processes.expectError(node, Harm.REMOVED_SEGMENTS.errors());
        long end = referee.retry("the end is known", () -> cluster.offset(partition, OffsetSpec.latest()));
        referee.await(partition + " has a new closed segment", () -> {
            List<Path> closed = closedSegments(node, partition);
            return !closed.isEmpty() && baseOffset(closed.getLast()) >= end
                    ? ""
                    : "it ends at " + cluster.offset(partition, OffsetSpec.latest());
        });
        cluster.stop(List.of(node));
        List<Path> closed = closedSegments(node, partition);
        referee.say("remove all " + closed.size() + " closed segments of " + partition + " on node " + node);
        for (Path segment : closed) {
            Files.delete(segment);
        }
        status.awaitWhole();
        referee.await("node " + node + " leads " + partition, () -> {
            cluster.admin()
                    .electLeaders(ElectionType.PREFERRED, Set.of(partition))
                    .partitions()
                    .get();
            TopicPartitionInfo now =
                    cluster.describe(partition.topic()).partitions().get(partition.partition());
            return now.replicas().getFirst().equals(now.leader()) ? "" : "it does not";
        });
    }

    /** The next fault may hit another replica, so the records need their copy in the bucket first. */
    private void awaitUpload(TopicPartition partition) throws InterruptedException {
        long end = referee.retry("the end is known", () -> cluster.offset(partition, OffsetSpec.latest()));
        referee.await(partition + " is uploaded up to " + end, () -> {
            long uploaded = cluster.offset(partition, OffsetSpec.latestTiered());
            return uploaded >= end - 1 ? "" : "the bucket ends at " + uploaded;
        });
    }

    /** Damages a closed segment of a topic or a coordinator on one replica. It must be replaced without an operator. */
    void damageSegment(Random random) throws Exception {
        cluster.processes.expectError(Harm.CORRUPT_LOG.errors());
        String topic = List.of(LogActivity.ORDERS, LogActivity.ORDERS, "__consumer_offsets", "__transaction_state")
                .get(random.nextInt(4));
        TopicPartition partition = new TopicPartition(topic, random.nextInt(2));
        List<Integer> replicas = referee.retry("the replicas are known", () -> replicas(partition)).stream()
                .filter(nodes::mayStop)
                .toList();
        int node = replicas.get(random.nextInt(2));
        cluster.kill(node);
        List<Path> closed = closedSegments(node, partition);
        if (closed.isEmpty()) {
            referee.say("killed node " + node + ", but it has no closed segment of " + partition);
            return;
        }
        SegmentCorruption rot = SegmentCorruption.spoil(closed.getLast(), random);
        referee.say("killed node " + node + ", and damaged " + rot);
        status.awaitWhole();
        referee.await("the damaged segment is replaced", () -> rot.isGone() ? "" : rot + " is still there");
    }

    private List<Integer> replicas(TopicPartition partition) throws Exception {
        return cluster.describe(partition.topic()).partitions().get(partition.partition()).replicas().stream()
                .map(Node::id)
                .toList();
    }

    private List<Path> closedSegments(int node, TopicPartition partition) throws IOException {
        return SegmentCorruption.closedSegments(cluster.processes.data(node), partition.topic()).stream()
                .filter(it -> it.getParent().endsWith(partition.toString()))
                .toList();
    }

    private static long baseOffset(Path segment) {
        return Long.parseLong(segment.getFileName().toString().replace(".log", ""));
    }
}
