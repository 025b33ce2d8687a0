// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import static io.tailrace.client.reactor.KafkaView.await;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientHealth.Reading;
import io.tailrace.client.Start;
import io.tailrace.client.Steering;
import io.tailrace.client.TailraceClient;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** An open stream of a receiver, and its view as Kafka's {@code Consumer}. */
final class OpenStream {

    private static final Set<OpenStream> ALL = ConcurrentHashMap.newKeySet();

    private final TailraceClient client;
    private final String group;
    private final Steering steering = new Steering();
    private final Set<TopicPartition> paused = ConcurrentHashMap.newKeySet();

    private OpenStream(TailraceClient client, String group) {
        this.client = client;
        this.group = group;
    }

    static OpenStream begin(TailraceClient client, String group) {
        OpenStream open = new OpenStream(client, group);
        ALL.add(open);
        return open;
    }

    void end() {
        ALL.remove(this);
    }

    /**
     * Returns the metadata of any member of the group in this JVM, because a group with members accepts offsets only
     * from them.
     */
    @SuppressWarnings("removal") // Kafka has no other way to create group metadata
    static Uni<ConsumerGroupMetadata> member(String group) {
        ConsumerGroupMetadata none = new ConsumerGroupMetadata(group);
        return ALL.stream()
                .filter(open -> open.group.equals(group))
                .findAny()
                .map(open -> open.steering.group().onFailure().recoverWithItem(none))
                .orElse(Uni.createFrom().item(none));
    }

    Steering steering() {
        return steering;
    }

    @SuppressWarnings("unchecked") // no supported method uses the key or value type
    <K, V> Consumer<K, V> asConsumer() {
        return KafkaView.of(Consumer.class, this::invoke);
    }

    private @Nullable Object invoke(String method, List<?> arguments) {
        return switch (method) {
            case "assignment" -> assignment();
            case "subscription" ->
                assignment().stream().map(TopicPartition::topic).collect(Collectors.toSet());
            case "paused" -> {
                Set<TopicPartition> now = new HashSet<>(assignment());
                now.retainAll(paused);
                yield now;
            }
            case "pause" ->
                each(partitions(arguments), partition -> steering.pause(partition)
                        .invoke(() -> paused.add(partition)));
            case "resume" ->
                each(partitions(arguments), partition -> steering.resume(partition)
                        .invoke(() -> paused.remove(partition)));
            case "seek" ->
                each(
                        List.of((TopicPartition) arguments.get(0)),
                        partition -> steering.seek(partition, offset(arguments.get(1))));
            case "seekToBeginning" ->
                each(orAll(partitions(arguments)), partition -> steering.seek(partition, Start.earliest()));
            case "seekToEnd" ->
                each(orAll(partitions(arguments)), partition -> steering.seek(partition, Start.latest()));
            case "position" ->
                reading(arguments)
                        .orElseThrow(() -> new IllegalStateException("the stream does not have " + arguments.get(0)))
                        .position();
            case "currentLag" -> {
                Optional<Reading> known = reading(arguments).filter(reading -> reading.lag() >= 0);
                yield known.isPresent() ? OptionalLong.of(known.get().lag()) : OptionalLong.empty();
            }
            case "committed" -> committed(partitions(arguments));
            case "beginningOffsets" -> offsets(partitions(arguments), Start.earliest());
            case "endOffsets" -> offsets(partitions(arguments), Start.latest());
            case "partitionsFor" -> KafkaView.partitions(client, (String) arguments.get(0));
            case "listTopics" ->
                await(client.admin().topics()).stream()
                        .collect(Collectors.toMap(topic -> topic, topic -> KafkaView.partitions(client, topic)));
            case "groupMetadata" -> await(steering.group());
            case "metrics" -> Map.of(); // the client reports its metrics through Vert.x
            default -> throw KafkaView.unsupported(method);
        };
    }

    private Set<TopicPartition> assignment() {
        return await(steering.partitions());
    }

    private static List<TopicPartition> partitions(List<?> arguments) {
        return ((Collection<?>) arguments.get(0))
                .stream().map(TopicPartition.class::cast).toList();
    }

    private Collection<TopicPartition> orAll(Collection<TopicPartition> some) {
        return some.isEmpty() ? assignment() : some;
    }

    private static @Nullable Void each(
            Collection<TopicPartition> partitions, Function<TopicPartition, Uni<Void>> change) {
        partitions.forEach(partition -> await(change.apply(partition)));
        return null;
    }

    private static long offset(Object given) {
        return given instanceof OffsetAndMetadata committed ? committed.offset() : (Long) given;
    }

    private Optional<Reading> reading(List<?> arguments) {
        return await(client.health()).reading().stream()
                .filter(reading -> reading.group().equals(Optional.of(group))
                        && reading.partition().equals(arguments.get(0)))
                .findAny();
    }

    /** Returns the committed offsets, with null for a partition without one, as Kafka's consumer does. */
    private Map<TopicPartition, @Nullable OffsetAndMetadata> committed(Collection<TopicPartition> partitions) {
        Map<TopicPartition, Long> all = await(client.admin().committed(group));
        Map<TopicPartition, @Nullable OffsetAndMetadata> committed = new HashMap<>();
        partitions.forEach(partition -> {
            Long offset = all.get(partition);
            committed.put(partition, offset == null ? null : new OffsetAndMetadata(offset));
        });
        return committed;
    }

    private Map<TopicPartition, Long> offsets(Collection<TopicPartition> partitions, Start start) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        partitions.stream()
                .map(TopicPartition::topic)
                .distinct()
                .forEach(topic -> offsets.putAll(await(client.admin().offsets(topic, start))));
        offsets.keySet().retainAll(partitions);
        return offsets;
    }
}
