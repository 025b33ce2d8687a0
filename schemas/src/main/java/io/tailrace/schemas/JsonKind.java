// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The kinds of JSON values. They do not overlap, so the schema type {@code number} covers both INTEGER and FRACTION.
 */
enum JsonKind {
    NULL("null"),
    BOOLEAN("boolean"),
    INTEGER("integer"),
    FRACTION("number"),
    STRING("string"),
    ARRAY("array"),
    OBJECT("object");

    final String type;

    JsonKind(String type) {
        this.type = type;
    }

    static JsonKind of(JsonNode value) {
        return switch (value.getNodeType()) {
            case BOOLEAN -> BOOLEAN;
            case NUMBER -> value.canConvertToExactIntegral() ? INTEGER : FRACTION;
            case STRING -> STRING;
            case ARRAY -> ARRAY;
            case OBJECT -> OBJECT;
            default -> NULL;
        };
    }

    /** Returns the kinds that the {@code type} keywords of all these schemas allow. */
    static Set<JsonKind> allowedBy(List<JsonNode> schemas) {
        Set<JsonKind> kinds = EnumSet.allOf(JsonKind.class);
        schemas.forEach(schema -> kinds.removeIf(kind -> !kind.isAllowedBy(schema)));
        return kinds;
    }

    boolean isAllowedBy(JsonNode schema) {
        JsonNode types = schema.get("type");
        if (types == null) {
            return schema.asBoolean(true);
        }
        return (types.isArray() ? types.valueStream() : Stream.of(types))
                .map(JsonNode::textValue)
                .anyMatch(name -> name.equals(type) || (this == INTEGER && name.equals("number")));
    }
}
