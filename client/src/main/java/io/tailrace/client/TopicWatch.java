// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the topics of a member, and polls the metadata for topics that match its pattern. It runs only on the
 * client's context.
 */
final class TopicWatch {

    private static final Logger log = LoggerFactory.getLogger(TopicWatch.class);
    private static final long LOOK_MS = 5_000;

    private final Vertx vertx;
    private final Brokers brokers;
    private final Membership membership;

    /** The partition count of each topic when the member started, where it is known. */
    private final Map<String, Integer> atFirst = new HashMap<>();

    private Map<String, Integer> found = Map.of();
    private boolean hasLooked;
    private long timer = -1;
    private boolean hasEnded;

    TopicWatch(Vertx vertx, Brokers brokers, Membership membership) {
        this.vertx = vertx;
        this.brokers = brokers;
        this.membership = membership;
    }

    /**
     * @param wanted receives the topics at once if their names are known, and after each change
     * @param failure receives errors that prevent the lookup
     */
    void begin(Consumer<Set<String>> wanted, Consumer<Throwable> failure) {
        if (membership.pattern() != null) {
            look(membership.pattern(), wanted, failure);
            return;
        }
        // This request also creates missing topics if the brokers allow it. Existing topics do not wait for it.
        membership.topics().forEach(topic -> brokers.topic(topic, true)
                .onSuccess(view -> atFirst.putIfAbsent(topic, view.leaders().size()))
                .onFailure(none -> {
                    if (none instanceof UnknownTopicOrPartitionException) {
                        atFirst.putIfAbsent(topic, 0);
                        log.warn("group {} waits for topic {}, which does not exist", membership.group(), topic);
                    } else if (!Attempts.isPassing(none)) {
                        failure.accept(none);
                    }
                }));
        wanted.accept(names());
    }

    private void look(Pattern pattern, Consumer<Set<String>> wanted, Consumer<Throwable> failure) {
        brokers.partitions(List.of()).onComplete(done -> {
            if (hasEnded) {
                return;
            }
            if (done.succeeded()) {
                Map<String, Integer> matching = new TreeMap<>(done.result());
                matching.keySet().removeIf(topic -> !pattern.matcher(topic).matches());
                matching.forEach((topic, partitions) -> atFirst.putIfAbsent(topic, hasLooked ? 0 : partitions));
                if (!hasLooked || !matching.keySet().equals(found.keySet())) {
                    found = matching;
                    wanted.accept(names());
                }
                hasLooked = true;
            } else {
                failure.accept(done.cause());
            }
            if (!hasEnded) {
                timer = vertx.setTimer(LOOK_MS, due -> look(pattern, wanted, failure));
            }
        });
    }

    Set<String> names() {
        return membership.pattern() == null ? new TreeSet<>(membership.topics()) : Set.copyOf(found.keySet());
    }

    /** Returns true if the partition was created after the member started. */
    boolean isAdded(TopicPartition partition) {
        return partition.partition() >= atFirst.getOrDefault(partition.topic(), Integer.MAX_VALUE);
    }

    void end() {
        hasEnded = true;
        vertx.cancelTimer(timer);
    }
}
