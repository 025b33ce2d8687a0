// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import io.tailrace.cluster.metadata.ClusterImage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/** The latest response of each voter to this node's pings, and the facts on which a majority of them agrees. */
public final class VoterReports {

    /** An older response no longer describes its voter. */
    private static final long MAX_AGE_MS = 4 * Ping.INTERVAL_MS;

    /**
     * A node that a majority of the voters reports as missing.
     *
     * @param askedMs the time at which the first of those voters was asked
     * @param term each of those voters had reached this term
     */
    public record Missing(int nodeId, long brokerEpoch, long askedMs, long term) {}

    private record Report(long askedMs, Ping.Reply reply) {}

    private final Map<Integer, Report> reports = new HashMap<>();

    public void add(int voter, long askedMs, Ping.Reply reply) {
        reports.merge(voter, new Report(askedMs, reply), (old, now) -> now.askedMs >= old.askedMs ? now : old);
    }

    /** Returns the report on one process, if a majority of the voters in this term or a later one misses it. */
    public Optional<Missing> missing(int node, long brokerEpoch, List<Integer> voters, long term, long nowMs) {
        LongSummaryStatistics asked = current(voters, nowMs)
                .filter(it -> it.reply.term() >= term)
                .filter(it -> Objects.equals(it.reply.missing().get(node), brokerEpoch))
                .mapToLong(Report::askedMs)
                .summaryStatistics();
        return asked.getCount() > voters.size() / 2
                ? Optional.of(new Missing(node, brokerEpoch, asked.getMin(), term))
                : Optional.empty();
    }

    /** Returns true if most voters get no response from the controller of this term, and not because of their own disks. */
    public boolean lackController(List<Integer> voters, long term, long nowMs) {
        return current(voters, nowMs)
                        .map(Report::reply)
                        .filter(it -> it.lacksController() && it.term() == term && it.diskMs() < DiskLatency.HEALTHY_MS)
                        .count()
                > voters.size() / 2;
    }

    /** Returns true if the disks of a majority of the voters respond within {@code maxDiskMs}. */
    public boolean hasHealthyMajority(List<Integer> voters, long maxDiskMs, long nowMs) {
        return majorityDiskMs(voters, nowMs).orElse(maxDiskMs) < maxDiskMs;
    }

    /** Returns the time within which the disks of a majority of the voters respond, or empty if too few have reported. */
    public OptionalLong majorityDiskMs(List<Integer> voters, long nowMs) {
        return current(voters, nowMs)
                .mapToLong(it -> it.reply.diskMs())
                .sorted()
                .skip(voters.size() / 2)
                .findFirst();
    }

    /**
     * Returns true if a partition has several in-sync replicas, and the disks of all stall together with this node's. If
     * they withdrew, the partition would only lose its leader.
     */
    public boolean sharesStall(int node, ClusterImage image, List<Integer> voters, long nowMs) {
        Set<Integer> stalled = new HashSet<>(Set.of(node));
        current(voters, nowMs).forEach(it -> stalled.addAll(it.reply.stalled()));
        return stalled.size() > 1
                && image.topics().values().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .anyMatch(
                                it -> it.isr().size() > 1 && it.isr().contains(node) && stalled.containsAll(it.isr()));
    }

    private Stream<Report> current(List<Integer> voters, long nowMs) {
        reports.keySet().retainAll(voters);
        return reports.values().stream()
                .filter(it ->
                        nowMs - it.askedMs <= MAX_AGE_MS && it.reply.voters().equals(voters));
    }
}
