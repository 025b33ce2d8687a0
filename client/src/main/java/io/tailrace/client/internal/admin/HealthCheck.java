// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.admin;

import io.tailrace.client.ClientHealth;
import io.tailrace.client.ClientHealth.Reading;
import io.tailrace.client.Start;
import io.tailrace.client.internal.consume.OffsetLookup;
import io.tailrace.client.internal.net.Brokers;
import io.tailrace.client.internal.net.Lifecycle;
import io.tailrace.client.internal.runtime.Retries;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Checks the nodes on which the client depends: the leaders of its streams' partitions, its groups' coordinators, and
 * each node from which a response is overdue. It also computes the streams' lag. It runs only on the client's context.
 */
public final class HealthCheck {

    /** The time limit of the check, which is short enough for a readiness probe. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** The max number of partitions that a text names for one problem. */
    private static final int MAX_NAMES = 3;

    private static final Future<Long> UNKNOWN = Future.failedFuture("not asked");

    private final Vertx vertx;
    private final Brokers brokers;
    private final Lifecycle lifecycle;

    /** The problems that this check has found, each with the partitions and groups that it affects. */
    private final Map<String, Set<String>> problems = new TreeMap<>();

    public HealthCheck(Vertx vertx, Brokers brokers, Lifecycle lifecycle) {
        this.vertx = vertx;
        this.brokers = brokers;
        this.lifecycle = lifecycle;
    }

    /** Runs the check, once. The result never fails; it contains any failure. */
    public Future<ClientHealth> run() {
        List<Reading> reading = lifecycle.reading();
        boolean isStarting = lifecycle.isAnyStarting();
        Map<TopicPartition, Future<Long>> ends = new HashMap<>();
        reading.forEach(one -> ends.computeIfAbsent(one.partition(), this::endOffset));
        List<Future<?>> checks = new ArrayList<>(ends.values());
        reading.stream()
                .flatMap(one -> one.group().stream())
                .distinct()
                .forEach(group -> checks.add(checkCoordinator(group)));
        brokers.overdueNodes().forEach(node -> checks.add(checkOverdue(node)));
        Future<Void> reached = Retries.within(vertx, TIMEOUT, brokers.reach());
        Future<List<String>> stalls = lifecycle.stalls(TIMEOUT);
        Future<List<Reading>> shared = lifecycle.readingWithLag(TIMEOUT);
        return Future.join(
                        Future.join(checks),
                        reached,
                        stalls,
                        shared,
                        Retries.within(vertx, TIMEOUT, brokers.retryRefusedLogin()))
                .transform(done -> Future.succeededFuture(health(
                        checks.stream().anyMatch(Future::succeeded) ? null : reached.cause(),
                        stalls.result(),
                        isStarting,
                        Stream.concat(
                                        reading.stream()
                                                .filter(one -> one.position() >= 0)
                                                .map(one -> withLag(one, ends.getOrDefault(one.partition(), UNKNOWN))),
                                        shared.result().stream())
                                .toList())));
    }

    private Future<Long> endOffset(TopicPartition partition) {
        return check(partition.toString(), "no leader", () -> brokers.leaderAddress(partition), () -> new OffsetLookup(
                        brokers)
                .find(partition, Start.latest()));
    }

    private Future<?> checkCoordinator(String group) {
        return check(
                "group " + group,
                "no coordinator",
                () -> brokers.coordinatorAddress(group),
                () -> brokers.withRetries(TIMEOUT, () -> brokers.reachCoordinator(group)));
    }

    /**
     * Runs a request that follows a role from node to node, and notes its failure.
     *
     * @param holder returns the node that has the role, or null while it is looked up
     */
    private <T> Future<T> check(
            String subject, String vacancy, Supplier<@Nullable SocketAddress> holder, Supplier<Future<T>> request) {
        SocketAddress before = holder.get();
        return Retries.within(vertx, TIMEOUT, request.get()).onFailure(failure -> {
            SocketAddress now = holder.get();
            SocketAddress node = now == null ? before : now;
            note(node != null && brokers.isListed(node) ? brokers.name(node) : null, vacancy, failure)
                    .add(subject);
        });
    }

    /** A node that the cluster has fenced meanwhile is no problem, because the client has left it. */
    private Future<?> checkOverdue(SocketAddress node) {
        return Retries.within(vertx, TIMEOUT, brokers.reach(node)).onFailure(failure -> {
            if (brokers.isListed(node)) {
                note(brokers.name(node), "", failure);
            }
        });
    }

    private Set<String> note(@Nullable String node, String vacancy, Throwable failure) {
        String problem;
        if (failure instanceof TimeoutException) {
            problem = node == null
                    ? vacancy + " responds within " + TIMEOUT.toMillis() + " ms"
                    : node + " does not respond within " + TIMEOUT.toMillis() + " ms";
        } else {
            problem = (node == null ? "" : node + ": ") + explain(failure);
        }
        return problems.computeIfAbsent(problem, first -> new TreeSet<>());
    }

    private ClientHealth health(
            @Nullable Throwable unreachable, List<String> stalls, boolean isStarting, List<Reading> reading) {
        List<String> troubles = new ArrayList<>();
        if (unreachable == null) {
            problems.forEach((problem, affected) -> troubles.add(problem + names(affected)));
            Optional.ofNullable(brokers.refusedLogin()).ifPresent(troubles::add);
        } else if (unreachable instanceof TimeoutException) {
            troubles.add("no broker responds within " + TIMEOUT.toMillis() + " ms: " + brokers.addresses());
        } else {
            troubles.add(explain(unreachable));
        }
        stalls.stream().limit(MAX_NAMES).forEach(troubles::add);
        if (stalls.size() > MAX_NAMES) {
            troubles.add((stalls.size() - MAX_NAMES) + " more partitions make no progress");
        }
        List<Lifecycle.Failure> failures = lifecycle.failures();
        failures.forEach(failure -> troubles.add(failure.subject() + " has stopped: " + failure.reason()));
        return new ClientHealth(
                troubles.stream().reduce((first, second) -> first + "; " + second),
                reading,
                unreachable == null,
                failures.stream()
                        .map(Lifecycle.Failure::group)
                        .filter(Objects::nonNull)
                        .collect(Collectors.toUnmodifiableSet()),
                !isStarting && reading.stream().allMatch(one -> one.lag() >= 0));
    }

    private static String names(Set<String> affected) {
        String more = affected.size() > MAX_NAMES ? " and " + (affected.size() - MAX_NAMES) + " more" : "";
        return affected.isEmpty()
                ? ""
                : affected.stream().limit(MAX_NAMES).collect(Collectors.joining(", ", " (for ", more + ")"));
    }

    private static Reading withLag(Reading one, Future<Long> end) {
        long lag = end.succeeded() ? Math.max(0, end.result() - one.position()) : -1;
        return new Reading(one.group(), one.partition(), one.position(), lag, one.oldestOpen());
    }

    private static String explain(Throwable failure) {
        return failure.getMessage() == null ? failure.toString() : failure.getMessage();
    }
}
