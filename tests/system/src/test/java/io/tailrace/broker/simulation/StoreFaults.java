// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.broker.simulation.platform.SimStore;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;

/**
 * Injects the faults of the remote store and of the backup's store, and checks that the status shows them.
 *
 * <p>Each partition loses at most one remote object in a run. If a replica or the backup still has the records, the
 * cluster must upload it again. Otherwise the status must name its offsets, and the operator then restores it.
 */
final class StoreFaults {

    /** After this time without its store, each node must report a problem. */
    private static final long MAX_UNREPORTED_MS = 18_000;

    private static final Pattern DAMAGE = Pattern.compile("(\\S+): offsets (\\d+) to (\\d+) ");

    /** An object that the metadata lists. Its records lie between the two offsets, and end with the last one. */
    private record Listed(TopicPartition partition, long fromOffset, long endOffset, String namePart) {}

    private record Damaged(Listed object, String name, boolean hadLocalCopies) {}

    private final SimCluster cluster;
    private final Scheduler scheduler;
    private final SplittableRandom random;
    private final Status status;
    private final Map<TopicPartition, List<Listed>> listed = new HashMap<>();
    private final Map<TopicPartition, Damaged> damaged = new HashMap<>();
    private final Set<SimStore> busy = new HashSet<>();
    private boolean hasDamagedBackup;

    StoreFaults(SimCluster cluster) {
        this.cluster = cluster;
        this.scheduler = cluster.scheduler;
        this.random = scheduler.newRandom();
        this.status = new Status(cluster);
    }

    void onImage(ClusterImage image) {
        image.topic(Plan.EVENTS).ifPresent(topic -> {
            for (TopicPartition partition : Plan.partitions(Plan.EVENTS)) {
                RemoteLog log = image.remote().log(topic.id(), partition.partition());
                List<Listed> known = listed.computeIfAbsent(partition, first -> new ArrayList<>());
                long from = known.isEmpty() ? 0 : known.getLast().endOffset;
                if (log != null && log.startOffset() > 0) {
                    scheduler.violation("DELETED_RECORDS: " + partition + " starts at " + log.startOffset());
                } else if (log != null && log.endOffset() > from) {
                    String nonce =
                            "-%016x-".formatted(log.spans().getLast().object().nonce());
                    known.add(new Listed(partition, from, log.endOffset(), nonce));
                }
            }
        });
    }

    private SimStore anyStore() {
        boolean isTiered = cluster.plan.has(Feature.TIERING);
        return isTiered && (!cluster.plan.has(Feature.BACKUP) || random.nextInt(3) > 0)
                ? cluster.store
                : cluster.backupStore;
    }

    /** Injects a fault of a whole store, unless that store has one. */
    Future<?> disturb(SimFault fault, long durationMs) {
        SimStore store = anyStore();
        if (!busy.add(store)) {
            return Future.succeededFuture();
        }
        scheduler.log("FAULT of " + store + " for " + durationMs + " ms");
        boolean isInUse = store.names().size() > Plan.PARTITIONS;
        boolean isBackup = store.equals(cluster.backupStore);
        hasDamagedBackup |= isBackup && fault == SimFault.EMPTIED_STORE;
        Runnable refill = fault == SimFault.EMPTIED_STORE ? store.empty() : () -> {};
        switch (fault) {
            case FLAKY_STORE -> store.setFaultPercent(1 + random.nextInt(20));
            case SLOW_STORE -> store.setState(SimStore.State.SLOW);
            case STORE_OUTAGE ->
                store.setState(random.nextBoolean() ? SimStore.State.HANGING : SimStore.State.REFUSING);
            default -> {}
        }
        boolean isAway = fault == SimFault.STORE_OUTAGE || (fault == SimFault.EMPTIED_STORE && !isBackup);
        return scheduler
                .sleep(durationMs)
                .compose(over -> isAway && isInUse && durationMs > MAX_UNREPORTED_MS
                        ? requireProblems(store)
                        : Future.succeededFuture())
                .onComplete(done -> {
                    scheduler.log("END of the fault of " + store);
                    store.setState(SimStore.State.UP);
                    store.setFaultPercent(0);
                    if (!isBackup) {
                        refill.run(); // the backup must start over by itself
                    }
                    busy.remove(store);
                });
    }

    private Future<Void> requireProblems(SimStore store) {
        long sinceMs = scheduler.nowMs() - MAX_UNREPORTED_MS;
        return Future.join(cluster.hosts().stream()
                        .filter(host -> host.isServing() && host.node().runsSinceMs() < sinceMs)
                        .map(host -> (store.equals(cluster.store) ? status.tiering(host) : status.backup(host))
                                .onSuccess(problems -> {
                                    cluster.count("reported outages");
                                    if (problems.isEmpty()) {
                                        scheduler.violation("SILENT_STATUS: node " + host.id() + " omits that " + store
                                                + " is away");
                                    }
                                }))
                        .toList())
                .transform(responded -> Future.succeededFuture());
    }

    /** Removes an object, or changes a bit in it. */
    void damageObject() {
        SimStore store = anyStore();
        boolean removes = random.nextBoolean();
        Optional<String> name = store.equals(cluster.store) ? pickRemoteObject(removes) : pickBackupObject();
        name.ifPresent(it -> {
            scheduler.log("DAMAGE " + store + ": " + (removes ? "removed " : "a bit of ") + it);
            if (removes) {
                store.remove(it);
            } else {
                store.flipBit(it, random);
            }
        });
    }

    private Optional<String> pickBackupObject() {
        Set<String> names = cluster.backupStore.names();
        hasDamagedBackup = true;
        return names.stream().skip(random.nextInt(Math.max(1, names.size()))).findFirst();
    }

    private Optional<String> pickRemoteObject(boolean removes) {
        TopicPartition partition = new TopicPartition(Plan.EVENTS, random.nextInt(Plan.PARTITIONS));
        List<Listed> objects = listed.getOrDefault(partition, List.of());
        if (objects.isEmpty() || damaged.containsKey(partition)) {
            return Optional.empty();
        }
        Listed object = random.nextBoolean() ? objects.getLast() : objects.get(random.nextInt(objects.size()));
        Optional<String> name = cluster.store.names().stream()
                .filter(it -> it.contains(object.namePart))
                .findFirst();
        // A changed bit may come after the leader's last read, which allows all replicas to delete their copies.
        name.ifPresent(it -> damaged.put(partition, new Damaged(object, it, removes && allReplicasHave(object))));
        return name;
    }

    /** A replica that moves takes no records along that the leader has deleted. */
    private boolean allReplicasHave(Listed object) {
        List<SimFault> faults = cluster.plan.faults();
        return !faults.contains(SimFault.REASSIGNMENT)
                && !faults.contains(SimFault.SCALING)
                && !cluster.oracle.hasFrom(object.partition, object.fromOffset).contains(false);
    }

    private boolean hasGoodCopy(Listed object) {
        return cluster.oracle.hasFrom(object.partition, object.fromOffset).contains(true)
                || (cluster.plan.has(Feature.BACKUP) && isInBackup(object));
    }

    private boolean isInBackup(Listed object) {
        try {
            return new EndRules(cluster)
                    .newestBackupOf(object.partition).stream()
                            .anyMatch(copy -> !hasDamagedBackup
                                    && copy.end() >= object.endOffset
                                    && copy.missing().isEmpty());
        } catch (IOException noPoint) {
            return false;
        }
    }

    /** Describes the damaged objects that still need a repair, or a place among the problems. */
    List<String> unnoticed(List<String> problems) {
        return damaged.values().stream()
                .filter(it -> !cluster.store.isIntact(it.name))
                .filter(it -> it.hadLocalCopies
                        || hasGoodCopy(it.object)
                        || problems.stream().noneMatch(problem -> names(problem, it.object)))
                .map(it -> it + " with the status " + problems)
                .toList();
    }

    private static boolean names(String problem, Listed object) {
        Matcher range = DAMAGE.matcher(problem);
        return range.find()
                && range.group(1).equals(object.partition.toString())
                && Long.parseLong(range.group(2)) >= object.fromOffset
                && Long.parseLong(range.group(3)) == object.endOffset - 1;
    }

    /** Restores the damaged objects from the bucket's versions. */
    void restoreObjects() {
        for (Damaged it : damaged.values()) {
            cluster.count(cluster.store.isIntact(it.name) ? "repaired objects" : "reported objects");
            cluster.store.restore(it.name);
        }
    }

    /** Returns true if the run has caused this incident of the backup, so that the operator may dismiss it. */
    boolean explains(String incident) {
        return hasDamagedBackup || (incident.contains("deleted before the backup") && !incident.contains(Plan.EVENTS));
    }
}
