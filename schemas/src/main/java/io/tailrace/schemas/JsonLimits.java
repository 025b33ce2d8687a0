// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import java.util.stream.Stream;

/** Compares the keywords of JSON Schemas that need no recursion: ranges, sizes and patterns. */
final class JsonLimits {

    private JsonLimits() {}

    /** Returns the reader's limit keywords, such as {@code maxLength}, that a valid value of the writer may violate. */
    static List<String> violated(JsonNode reader, List<JsonNode> writer, JsonKind kind) {
        List<String> keywords =
                switch (kind) {
                    case INTEGER, FRACTION ->
                        List.of("minimum", "exclusiveMinimum", "maximum", "exclusiveMaximum", "multipleOf");
                    case STRING -> List.of("minLength", "maxLength", "pattern");
                    case ARRAY -> List.of("minItems", "maxItems", "uniqueItems");
                    case OBJECT -> List.of("minProperties", "maxProperties");
                    default -> List.of();
                };
        return keywords.stream()
                .filter(keyword -> reader.has(keyword) && !holds(keyword, reader.get(keyword), writer, kind))
                .toList();
    }

    private static boolean holds(String keyword, JsonNode limit, List<JsonNode> writer, JsonKind kind) {
        List<JsonNode> own = writer.stream()
                .filter(schema -> schema.has(keyword))
                .map(schema -> schema.get(keyword))
                .toList();
        return switch (keyword) {
            case "minimum", "exclusiveMinimum" ->
                isWithin(writer, kind, 1, limit.decimalValue(), keyword.startsWith("ex"));
            case "maximum", "exclusiveMaximum" ->
                isWithin(writer, kind, -1, limit.decimalValue(), keyword.startsWith("ex"));
            case "multipleOf" ->
                (kind == JsonKind.INTEGER && divides(limit, BigDecimal.ONE))
                        || own.stream().anyMatch(step -> divides(limit, step.decimalValue()));
            case "pattern" -> own.contains(limit);
            case "uniqueItems" -> !limit.booleanValue() || own.contains(limit);
            case "minProperties" ->
                limit.intValue() <= Math.max(JsonRules.required(writer).size(), largest(own));
            case "minLength", "minItems" -> limit.intValue() <= largest(own);
            default -> own.stream().anyMatch(size -> size.intValue() <= limit.intValue());
        };
    }

    private static int largest(List<JsonNode> sizes) {
        return sizes.stream().mapToInt(JsonNode::intValue).max().orElse(0);
    }

    private static boolean divides(JsonNode step, BigDecimal number) {
        return number.remainder(step.decimalValue()).signum() == 0;
    }

    /** Whether all numbers of the writer are above the limit (sign 1) or below it (sign -1). */
    private static boolean isWithin(
            List<JsonNode> writer, JsonKind kind, int sign, BigDecimal limit, boolean strictly) {
        for (String keyword :
                sign > 0 ? List.of("minimum", "exclusiveMinimum") : List.of("maximum", "exclusiveMaximum")) {
            for (JsonNode schema : writer) {
                if (!schema.has(keyword)) {
                    continue;
                }
                BigDecimal bound = schema.get(keyword).decimalValue();
                boolean isExclusive = keyword.startsWith("ex");
                if (kind == JsonKind.INTEGER && isExclusive) {
                    bound = bound.setScale(0, sign > 0 ? RoundingMode.FLOOR : RoundingMode.CEILING)
                            .add(BigDecimal.valueOf(sign));
                    isExclusive = false;
                }
                int order = sign * bound.compareTo(limit);
                if (order > 0 || (order == 0 && (isExclusive || !strictly))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether the ranges leave no number of this kind that matches both the reader and the writer. */
    static boolean excludes(JsonNode reader, List<JsonNode> writer, JsonKind kind) {
        return (kind == JsonKind.INTEGER || kind == JsonKind.FRACTION)
                && Stream.of("minimum", "exclusiveMinimum", "maximum", "exclusiveMaximum")
                        .filter(reader::has)
                        .anyMatch(keyword -> isWithin(
                                writer,
                                kind,
                                keyword.endsWith("inimum") ? -1 : 1,
                                reader.get(keyword).decimalValue(),
                                !keyword.startsWith("ex")));
    }
}
