// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.TailraceClient;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.jspecify.annotations.Nullable;

/**
 * Presents the reactive client as Kafka's {@code Consumer} or {@code Producer}, for {@code doOnConsumer}, {@code
 * doOnProducer} and listeners. The methods of a view block.
 */
final class KafkaView {

    /** Implements the methods of a view by name. */
    interface Methods {

        /** @throws UnsupportedOperationException if the view does not support the method */
        @Nullable
        Object invoke(String method, List<?> arguments);
    }

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private KafkaView() {}

    /**
     * Creates a view. It is a proxy, because the methods of these interfaces differ between versions of kafka-clients.
     */
    static <T> T of(Class<T> type, Methods methods) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> switch (method.getName()) {
                    case "equals" -> self == arguments[0];
                    case "hashCode" -> System.identityHashCode(self);
                    case "toString" -> "Tailrace's " + type.getSimpleName();
                    default -> methods.invoke(method.getName(), arguments == null ? List.of() : List.of(arguments));
                }));
    }

    static UnsupportedOperationException unsupported(String method) {
        return new UnsupportedOperationException(
                method + " is not supported here: the reactive client does this itself, see TailraceClient");
    }

    static <T> T await(Uni<T> result) {
        return result.await().atMost(TIMEOUT);
    }

    static List<PartitionInfo> partitions(TailraceClient client, String topic) {
        return await(client.admin().topic(topic)).partitions().stream()
                .map(partition -> new PartitionInfo(
                        topic,
                        partition.partition(),
                        partition.leader(),
                        partition.replicas().toArray(new Node[0]),
                        partition.isr().toArray(new Node[0])))
                .toList();
    }
}
