// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.foreign;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A seeded {@code .proto} file with fields, maps, oneofs, enums and nested messages in any order, and a value for each message. No two fields
 * have the same name and no value is a default, so all readers print the same JSON, and only for the right message.
 */
final class RandomProtoFile {

    private static final int MAX_DEPTH = 2;

    private record Sample(String type, Object value) {}

    private final Random random;
    private final boolean isProto2;
    private final Map<String, JsonObject> values = new LinkedHashMap<>();
    private final String text;
    private int nameCount;

    RandomProtoFile(int seed) {
        random = new Random(seed * 7919L);
        isProto2 = seed % 4 == 3;
        String scope = "seed" + seed;
        StringBuilder file =
                new StringBuilder("syntax = \"proto%d\";\npackage %s;\n".formatted(isProto2 ? 2 : 3, scope));
        for (int i = random.nextInt(2); i >= 0; i--) {
            file.append(message(scope, name("M"), 0));
        }
        text = file.toString();
    }

    String text() {
        return text;
    }

    /** Returns a value for each message, by its full name. */
    Map<String, JsonObject> values() {
        return values;
    }

    private String name(String prefix) {
        return prefix + nameCount++;
    }

    private String message(String scope, String name, int depth) {
        String fullName = scope + "." + name;
        List<String> parts = new ArrayList<>();
        List<Sample> types = new ArrayList<>(List.of(
                new Sample("string", "Köln"), new Sample("sint32", -1 - random.nextInt(99)), new Sample("bool", true)));
        for (int i = depth < MAX_DEPTH ? random.nextInt(4 - depth) : 0; i > 0; i--) {
            String nested = name("M");
            parts.add(message(fullName, nested, depth + 1));
            types.add(new Sample(nested, values.get(fullName + "." + nested)));
        }
        if (random.nextBoolean()) {
            String type = name("E");
            parts.add("enum %1$s { %1$s_A = 0; %1$s_C = 2; %1$s_B = 1; }\n".formatted(type));
            types.add(new Sample(type, type + "_B"));
        }
        List<Integer> numbers = IntStream.rangeClosed(1, 20).boxed().collect(Collectors.toList());
        Collections.shuffle(numbers, random);
        JsonObject value = new JsonObject();
        // The gateway takes some shorter values for a number or a UUID.
        String id = name("f");
        parts.add(field(isProto2 ? "required string" : "string", id, numbers));
        value.put(id, "a record of " + fullName);
        for (int i = 1 + random.nextInt(5); i > 0; i--) {
            parts.add(member(types.get(random.nextInt(types.size())), numbers, value));
        }
        Collections.shuffle(parts, random);
        values.put(fullName, value);
        return "message " + name + " {\n" + String.join("", parts).indent(2) + "}\n";
    }

    private String member(Sample sample, List<Integer> numbers, JsonObject value) {
        String name = name("f");
        switch (random.nextInt(6)) {
            case 0, 1 -> {
                value.put(name, JsonObject.of("7", sample.value()));
                String key = random.nextBoolean() ? "string" : "int32";
                return field("map<" + key + ", " + sample.type() + ">", name, numbers);
            }
            case 2 -> {
                value.put(name, sample.value());
                List<String> members = new ArrayList<>(
                        List.of(field(sample.type(), name, numbers), field("bytes", name("f"), numbers)));
                Collections.shuffle(members, random);
                return "oneof " + name("o") + " {\n" + String.join("", members).indent(2) + "}\n";
            }
            case 3 -> {
                value.put(name, JsonArray.of(sample.value(), sample.value()));
                return field("repeated " + sample.type(), name, numbers);
            }
            default -> {
                value.put(name, sample.value());
                return field((isProto2 || random.nextBoolean() ? "optional " : "") + sample.type(), name, numbers);
            }
        }
    }

    private static String field(String type, String name, List<Integer> numbers) {
        return type + " " + name + " = " + numbers.removeLast() + ";\n";
    }
}
