// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.bus.RecordWire;
import io.tailrace.broker.nodes.NodeChannel;
import io.vertx.core.buffer.Buffer;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A message is passed by reference within a node, so only a cluster would reveal a component that cannot be encoded. */
final class MessageTypesTest {

    private static final Set<Class<?>> CONTAINERS = Set.of(Optional.class, List.class, Map.class, SortedMap.class);

    private static final Map<Class<?>, Object> SAMPLES = Map.ofEntries(
            Map.entry(boolean.class, true),
            Map.entry(short.class, (short) -1),
            Map.entry(Short.class, (short) -1),
            Map.entry(int.class, -2),
            Map.entry(Integer.class, -2),
            Map.entry(long.class, -3L),
            Map.entry(Long.class, -3L),
            Map.entry(Double.class, 0.1),
            Map.entry(String.class, "é"),
            Map.entry(ByteBuffer.class, ByteBuffer.allocate(1)),
            Map.entry(Uuid.class, new Uuid(1, 2)),
            Map.entry(TopicPartition.class, new TopicPartition("orders", 1)));

    private final Set<Type> visited = new HashSet<>();

    @Test
    void everyComponentOfAMessageBetweenNodesCanBeEncoded() {
        DependencyRulesTest.CLASSES.get(NodeChannel.class).getMethodCallsToSelf().stream()
                .filter(call ->
                        call.getName().equals("withCodec") || call.getName().equals("withBuffers"))
                .flatMap(call -> call.getOrigin().getReferencedClassObjects().stream())
                .map(reference -> reference.getValue().reflect())
                .filter(type -> type.isRecord() || type.isSealed())
                .forEach(type -> check(type, type.getName()));

        assertThat(visited).containsAll(List.of(Double.class, TopicPartition.class, ByteBuffer.class));
    }

    private void check(Type type, String path) {
        if (!visited.add(type)) {
            return;
        }
        if (type instanceof ParameterizedType container) {
            assertThat(container.getRawType()).as(path).isIn(CONTAINERS);
            List.of(container.getActualTypeArguments()).forEach(argument -> check(argument, path));
            return;
        }
        Class<?> raw = (Class<?>) type;
        if (raw.isRecord()) {
            for (RecordComponent component : raw.getRecordComponents()) {
                String name = raw.getName() + "." + component.getName();
                assertThat(component.getAnnotatedType().isAnnotationPresent(Nullable.class))
                        .as("%s may be null", name)
                        .isFalse();
                check(component.getGenericType(), name);
            }
        } else if (raw.isInterface() && raw.isSealed()) {
            assertThat(raw.getPermittedSubclasses()).as(path).allMatch(Class::isRecord);
            List.of(raw.getPermittedSubclasses()).forEach(permitted -> check(permitted, path));
        } else if (!raw.isEnum()) {
            assertThat(SAMPLES).as(path).containsKey(raw);
            Buffer bytes = Buffer.buffer();
            RecordWire.write(raw, SAMPLES.get(raw), bytes);
            if (!raw.isPrimitive()) {
                Object decoded = RecordWire.read(raw, bytes, 0);
                assertThat(decoded).as(path).isEqualTo(SAMPLES.get(raw));
            }
        }
    }
}
