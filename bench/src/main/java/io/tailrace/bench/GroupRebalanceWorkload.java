// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long a group of standard Kafka consumers takes to become balanced: after all have joined, and after one
 * member joins, leaves or crashes.
 *
 * <p>The times include the protocol's timers. Members learn of a rebalance at their next heartbeat, which is every 500
 * ms here with the classic protocol and every 5 s with the consumer protocol. A crashed member's session expires after
 * 6 s and 45 s respectively. The result depends on where in the heartbeat interval a member joins or leaves, so these
 * events are repeated at evenly spread moments, and the mean is reported.
 *
 * @param protocol the group protocol: {@code classic} or {@code consumer}
 */
record GroupRebalanceWorkload(String protocol, int members) implements Workload.OneShot {

    private static final long SETTLE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(120);
    private static final String CLASSIC = "classic";
    private static final int CHANGES = 5;
    private static final int CLASSIC_HEARTBEAT_MS = 500;
    private static final int CONSUMER_HEARTBEAT_MS = 5_000;

    @Override
    public String name() {
        return "groups." + protocol;
    }

    /**
     * The consumer protocol can be measured only on a single node, because the {@link SilentMember} that simulates a
     * crash does not connect to a coordinator on another node.
     */
    @Override
    public boolean canRunOn(Target target) {
        return protocol.equals(CLASSIC) || target.nodes() == 1;
    }

    @Override
    public List<Measure> run(Target target, Progress progress) throws Exception {
        String topic = Clients.createTopic(target, 2 * members, Map.of());
        TestGroup group = new TestGroup(target, topic);
        try {
            QuietDisk.await();
            List<Measure> found = new ArrayList<>();
            group.join(members);
            found.add(measure("join_" + members, group.settledMs("join_" + members)));
            double joinMs = 0;
            double leaveMs = 0;
            for (int change = 0; change < CHANGES; change++) {
                pause(change);
                group.join(1);
                joinMs += group.settledMs("join_one");
                pause(change);
                group.end(CloseOptions.GroupMembershipOperation.LEAVE_GROUP);
                leaveMs += group.settledMs("leave_one");
            }
            found.add(measure("join_one", joinMs / CHANGES));
            found.add(measure("leave_one", leaveMs / CHANGES));
            group.loseOne();
            found.add(measure("replace_killed", group.settledMs("replace_killed")));
            return found;
        } finally {
            group.close();
            Clients.deleteTopic(target, topic);
        }
    }

    private Measure measure(String what, double ms) {
        return new Measure(name() + '.' + what, ms, "ms");
    }

    /**
     * Sleeps for between two and three heartbeat intervals. The duration grows with {@code change}, so that successive
     * joins and leaves fall at different points of the interval.
     */
    private void pause(int change) throws InterruptedException {
        int intervalMs = protocol.equals(CLASSIC) ? CLASSIC_HEARTBEAT_MS : CONSUMER_HEARTBEAT_MS;
        Thread.sleep(2L * intervalMs + (long) change * intervalMs / CHANGES);
    }

    /** The group's consumers and their assigned partitions. */
    private final class TestGroup {

        private final Target target;
        private final String topic;
        private final String groupId = "bench-" + UUID.randomUUID();
        private final Map<TopicPartition, Worker> owners = new ConcurrentHashMap<>();
        private final List<Worker> workers = new ArrayList<>();
        private long changedNs;

        TestGroup(Target target, String topic) {
            this.target = target;
            this.topic = topic;
        }

        void join(int count) {
            List<Worker> more = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                more.add(new Worker(this));
            }
            changedNs = System.nanoTime();
            more.forEach(Worker::start);
            workers.addAll(more);
        }

        void end(CloseOptions.GroupMembershipOperation how) throws InterruptedException {
            Worker last = workers.remove(workers.size() - 1);
            changedNs = System.nanoTime();
            last.end(how);
            last.join();
        }

        /**
         * Simulates the crash of one member: once the group is stable, the member stops without sending a leave
         * request.
         */
        void loseOne() throws IOException, InterruptedException {
            if (protocol.equals(CLASSIC)) {
                pause(0);
                end(CloseOptions.GroupMembershipOperation.REMAIN_IN_GROUP);
                return;
            }
            end(CloseOptions.GroupMembershipOperation.LEAVE_GROUP);
            SilentMember doomed = new SilentMember(target, groupId, topic);
            doomed.start();
            long deadlineNs = System.nanoTime() + SETTLE_TIMEOUT_NS;
            while (doomed.held() == 0 || owners.size() + doomed.held() < 2 * members) {
                if (System.nanoTime() > deadlineNs) {
                    throw new IllegalStateException(name() + ": the silent member was assigned no partition");
                }
                Thread.sleep(1);
            }
            pause(0);
            changedNs = System.nanoTime();
            doomed.vanish();
        }

        double settledMs(String what) throws InterruptedException {
            long deadlineNs = changedNs + SETTLE_TIMEOUT_NS;
            while (!isFair()) {
                if (System.nanoTime() > deadlineNs) {
                    throw new IllegalStateException(name() + "." + what + ": the group does not settle");
                }
                Thread.sleep(1);
            }
            return (System.nanoTime() - changedNs) / 1e6;
        }

        private boolean isFair() {
            int partitions = 2 * members;
            if (owners.size() < partitions) {
                return false;
            }
            Map<Worker, Integer> shares = new HashMap<>();
            workers.forEach(worker -> shares.put(worker, 0));
            owners.values().forEach(owner -> shares.merge(owner, 1, Integer::sum));
            int min = partitions / workers.size();
            int max = (partitions + workers.size() - 1) / workers.size();
            return shares.size() == workers.size()
                    && shares.values().stream().allMatch(share -> share >= min && share <= max);
        }

        void close() throws InterruptedException {
            workers.forEach(worker -> worker.end(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
            for (Worker worker : workers) {
                worker.join();
            }
        }
    }

    private final class Worker extends Thread implements ConsumerRebalanceListener {

        private final TestGroup group;
        private final KafkaConsumer<byte[], byte[]> consumer;
        private volatile CloseOptions.@Nullable GroupMembershipOperation ending;

        Worker(TestGroup group) {
            this.group = group;
            Map<String, Object> settings = new HashMap<>();
            settings.put("bootstrap.servers", group.target.bootstrap());
            settings.put("group.id", group.groupId);
            settings.put("group.protocol", protocol);
            settings.put("enable.auto.commit", false);
            if (protocol.equals(CLASSIC)) {
                settings.put("session.timeout.ms", 6_000);
                settings.put("heartbeat.interval.ms", CLASSIC_HEARTBEAT_MS);
                settings.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
            }
            consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        }

        void end(CloseOptions.GroupMembershipOperation how) {
            ending = how;
            consumer.wakeup();
        }

        @Override
        public void run() {
            consumer.subscribe(List.of(group.topic), this);
            CloseOptions.GroupMembershipOperation how = ending;
            while (how == null) {
                try {
                    consumer.poll(Duration.ofMillis(100));
                } catch (WakeupException ended) {
                    // end() has woken the consumer to stop this loop.
                }
                how = ending;
            }
            consumer.close(CloseOptions.groupMembershipOperation(how));
            group.owners.values().removeIf(owner -> owner == this);
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            assigned.forEach(partition -> group.owners.put(partition, this));
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
            revoked.forEach(partition -> group.owners.remove(partition, this));
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> lost) {
            onPartitionsRevoked(lost);
        }
    }
}
