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
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Fetches the end offsets of the streams' partitions, and computes their lag. It runs only on the client's context. */
public final class HealthCheck {

    /** The time limit of the check, which is short enough for a readiness probe. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final Future<Long> UNKNOWN = Future.failedFuture("not asked");

    private final Vertx vertx;
    private final Brokers brokers;
    private final Lifecycle lifecycle;

    public HealthCheck(Vertx vertx, Brokers brokers, Lifecycle lifecycle) {
        this.vertx = vertx;
        this.brokers = brokers;
        this.lifecycle = lifecycle;
    }

    /** Runs the check. The result never fails; it contains any failure. */
    public Future<ClientHealth> run() {
        List<Reading> reading = lifecycle.reading();
        OffsetLookup offsets = new OffsetLookup(brokers);
        Map<TopicPartition, Future<Long>> ends = new HashMap<>();
        reading.forEach(one -> ends.computeIfAbsent(
                one.partition(), partition -> Retries.within(vertx, TIMEOUT, offsets.find(partition, Start.latest()))));
        Future<?> reached = ends.isEmpty()
                ? Retries.within(vertx, TIMEOUT, brokers.reach())
                : Future.join(List.copyOf(ends.values()));
        return reached.transform(done -> Future.succeededFuture(health(
                done.cause(),
                reading.stream()
                        .map(one -> withLag(one, ends.getOrDefault(one.partition(), UNKNOWN)))
                        .toList())));
    }

    private ClientHealth health(@Nullable Throwable unreachable, List<Reading> reading) {
        List<Lifecycle.Failure> failures = lifecycle.failures();
        Optional<String> trouble = Stream.concat(
                        Stream.ofNullable(unreachable).map(HealthCheck::explain),
                        failures.stream()
                                .map(failure -> "group " + failure.group() + " has stopped: " + failure.reason()))
                .reduce((first, second) -> first + "; " + second);
        return new ClientHealth(
                trouble,
                reading,
                unreachable == null,
                failures.stream().map(Lifecycle.Failure::group).collect(Collectors.toUnmodifiableSet()));
    }

    private static Reading withLag(Reading one, Future<Long> end) {
        long lag = end.succeeded() ? Math.max(0, end.result() - one.position()) : -1;
        return new Reading(one.group(), one.partition(), one.position(), lag, one.oldestOpen());
    }

    private static String explain(Throwable failure) {
        return failure.getMessage() == null ? failure.toString() : failure.getMessage();
    }
}
