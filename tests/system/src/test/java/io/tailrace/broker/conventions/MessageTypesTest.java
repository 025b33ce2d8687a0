// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaMethodCall;
import io.tailrace.broker.bus.RecordWire;
import io.tailrace.broker.nodes.NodeChannel;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A message is passed by reference within a node, so only a cluster would reveal a component that cannot be encoded. Only a rolling upgrade or
 * an old backup would reveal a renamed or reordered one.
 */
@Tag("slow")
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

    private static final Path RELEASED = Path.of("src/test/resources/released/wire-shapes.txt");

    /** The components for which {@link RecordWire} has a default if an older sender leaves them out. */
    private static final String APPENDABLE = "(int|long|short|boolean|String|ByteBuffer|(Optional|List|Map)<.*>) \\w+";

    private final Set<Type> visited = new HashSet<>();

    @Test
    void everyComponentOfAMessageBetweenNodesCanBeEncoded() {
        checkAll();

        assertThat(visited).containsAll(List.of(Double.class, TopicPartition.class, ByteBuffer.class));
    }

    @Test
    void messagesAndCatalogsOnlyExtendTheShapesOfTheLastRelease() throws IOException {
        checkAll();
        SortedMap<String, List<String>> shapes = shapes();
        if (Boolean.getBoolean("tailrace.released")) {
            Files.write(
                    RELEASED,
                    shapes.entrySet().stream()
                            .map(shape -> (shape.getKey() + ": " + String.join("; ", shape.getValue())).strip())
                            .toList());
        }

        List<String> lines = Files.readAllLines(RELEASED);
        assertThat(lines).anyMatch(line -> line.contains("Catalog$Stored:"));
        for (String line : lines) {
            List<String> words = List.of(line.split("[:;] ?"));
            String type = words.getFirst();
            List<String> released = words.subList(1, words.size());
            List<String> current = shapes.get(type);
            assertThat(current).as("the released %s", type).isNotNull();
            if (type.startsWith("record ")) {
                assertThat(current.stream().limit(released.size()))
                        .as("the first components of %s", type)
                        .isEqualTo(released);
                assertThat(current.stream().skip(released.size()))
                        .as("the new components of %s", type)
                        .allMatch(component -> component.matches(APPENDABLE), "has a default");
            } else {
                assertThat(current).as(type).containsAll(released);
            }
        }
    }

    /** Returns the components, constants or permitted records of each visited type. */
    private SortedMap<String, List<String>> shapes() {
        SortedMap<String, List<String>> shapes = new TreeMap<>();
        for (Type type : visited) {
            if (!(type instanceof Class<?> raw)) {
                continue;
            }
            if (raw.isRecord()) {
                shapes.put(
                        "record " + name(raw),
                        Stream.of(raw.getRecordComponents())
                                .map(component -> name(component.getGenericType()) + " " + component.getName())
                                .toList());
            } else if (raw.isEnum()) {
                shapes.put(
                        "enum " + name(raw),
                        Stream.of(raw.getEnumConstants())
                                .map(constant -> ((Enum<?>) constant).name())
                                .toList());
            } else if (raw.isInterface()) {
                shapes.put(
                        "sealed " + name(raw),
                        Stream.of(raw.getPermittedSubclasses())
                                .map(Class::getSimpleName)
                                .sorted()
                                .toList());
            }
        }
        return shapes;
    }

    private static String name(Type type) {
        return type.getTypeName().replaceAll("\\b(java\\.\\w+|io\\.tailrace|org\\.apache)\\.", "");
    }

    private void checkAll() {
        Stream.concat(callsOf(NodeChannel.class, "withCodec", "withBuffers"), callsOf(RecordWire.class, "read"))
                .flatMap(call -> call.getOrigin().getReferencedClassObjects().stream())
                .map(reference -> reference.getValue().reflect())
                .filter(type -> type.isRecord() || type.isSealed())
                .forEach(type -> check(type, type.getName()));
    }

    private static Stream<JavaMethodCall> callsOf(Class<?> owner, String... methods) {
        return DependencyRulesTest.CLASSES.get(owner).getMethodCallsToSelf().stream()
                .filter(call -> List.of(methods).contains(call.getName()));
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
