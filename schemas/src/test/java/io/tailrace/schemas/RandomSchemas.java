// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Seeded schemas of each type. Each choice depends on its place, so that a variant differs from the original in a few places only. */
record RandomSchemas(long seed, boolean isVariant) {

    static final String DRAFT_2020 = "https://json-schema.org/draft/2020-12/schema";

    private int pick(String place, int choices) {
        SplittableRandom random = new SplittableRandom(seed << 32 ^ place.hashCode());
        int original = random.nextInt(choices);
        return isVariant && random.nextInt(10) == 0 ? random.nextInt(choices) : original;
    }

    private String pick(String place, String... choices) {
        return choices[pick(place, choices.length)];
    }

    /** Joins the parts a, b and c, each with a chance of two in three. */
    private String some(String place, String separator, UnaryOperator<String> part) {
        return Stream.of("a", "b", "c")
                .filter(name -> pick(place + name + "?", 3) > 0)
                .map(part)
                .collect(Collectors.joining(separator));
    }

    String text(SchemaType type) {
        String text =
                switch (type) {
                    case AVRO -> avroRecord("R", 0);
                    case JSON ->
                        "{'$schema':'" + (seed % 2 == 0 ? DRAFT_2020 : "http://json-schema.org/draft-07/schema#")
                                + "','allOf':[" + json("R", 0, false) + "]}";
                    case PROTOBUF ->
                        "syntax = 'proto" + (2 + seed % 2) + "';" + message("A") + message("B") + "enum E { Z = 0;"
                                + some("E", "", name -> name + " = " + (name.charAt(0) - 96) + ";") + "}";
                };
        return text.replace('\'', '"');
    }

    private String avroRecord(String place, int depth) {
        return "{'type':'record','name':'" + place + "','fields':["
                + some(place, ",", name -> avroField(place + name, name, depth)) + "]}";
    }

    private String avroField(String place, String name, int depth) {
        String type = avro(place + "_", depth + 1);
        return "{'name':"
                + pick(
                        place + "name",
                        "'" + name + "'",
                        "'" + name + "'",
                        "'new" + name + "','aliases':['" + name + "']")
                + ",'type':"
                + pick(
                        place + "form",
                        type,
                        type,
                        "['null'," + type + "],'default':null",
                        "[" + type + ",'boolean']",
                        "'int','default':1",
                        "['null','R']")
                + "}";
    }

    private String avro(String place, int depth) {
        return switch (pick(place, depth < 3 ? 9 : 6)) {
            case 0, 1 -> pick(place + "number", "'int'", "'long'", "'float'", "'double'");
            case 2 -> pick(place + "text", "'string'", "'bytes'");
            case 3 ->
                "{'type':'long','logicalType':'"
                        + pick(place + "time", "timestamp-millis", "timestamp-nanos", "local-timestamp-micros") + "'}";
            case 4 -> "{'type':'fixed','name':'" + place + "','size':" + pick(place + "size", 3) + "}";
            case 5 ->
                "{'type':'enum','name':'" + place + "','symbols':['Z'" + some(place, "", name -> ",'" + name + "'")
                        + "]" + pick(place + "default", "", ",'default':'Z'") + "}";
            case 6 -> "{'type':'array','items':" + avro(place + "i", depth + 1) + "}";
            case 7 -> "{'type':'map','values':" + avro(place + "v", depth + 1) + "}";
            default -> avroRecord(place, depth);
        };
    }

    private String message(String message) {
        StringBuilder plain = new StringBuilder();
        StringBuilder oneof = new StringBuilder();
        for (int number = 1; number <= 4; number++) {
            String place = message + number;
            String type = pick(
                    place + "type",
                    "int32",
                    "int64",
                    "uint32",
                    "uint64",
                    "bool",
                    "E",
                    "sint32",
                    "sint64",
                    "fixed32",
                    "sfixed32",
                    "fixed64",
                    "float",
                    "double",
                    "string",
                    "bytes",
                    "A",
                    "B");
            String rest = " " + pick(place + "name", "f", "g") + number + " = " + number + ";";
            boolean isProto2 = seed % 2 == 0;
            switch (pick(place + "label", 7)) {
                case 0 -> plain.append("optional " + type + rest);
                case 1 -> plain.append("repeated " + type + rest);
                case 2 -> plain.append("map<string, " + type + ">" + rest);
                case 3 ->
                    plain.append((!isProto2 ? "" : type.matches("[AB]") ? "optional " : "required ") + type + rest);
                case 4, 5 -> oneof.append(type + rest);
                default -> {}
            }
        }
        return "message " + message + " {" + plain + (oneof.isEmpty() ? "" : "oneof o {" + oneof + "}") + "}";
    }

    private String json(String place, int depth, boolean isInValue) {
        UnaryOperator<String> same = name -> json(place + name, depth + 1, isInValue);
        UnaryOperator<String> inner = name -> json(place + name, depth + 1, true);
        UnaryOperator<String> maybe =
                keyword -> pick(place + keyword, "", "", ",'" + keyword + "':" + (1 + pick(place + keyword + "n", 3)));
        String closed = seed % 2 == 0 ? ",'unevaluatedProperties':false" : "";
        return switch (depth == 0 ? 5 + pick(place, 8) : pick(place, depth < 3 ? 13 : 5)) {
            case 0 ->
                "{'type':" + pick(place + "type", "'integer'", "'number'", "['number','null']")
                        + Stream.of("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf")
                                .map(maybe)
                                .collect(Collectors.joining())
                        + "}";
            case 1 ->
                "{'type':'string'" + maybe.apply("minLength") + maybe.apply("maxLength")
                        + pick(place + "pattern", "", "", ",'pattern':'^a'", ",'pattern':'b'") + "}";
            case 2 -> "{'enum':[1" + some(place, "", name -> ",'" + name + "'") + "]}";
            case 3 ->
                pick(
                        place + "leaf",
                        "true",
                        "false",
                        "{'type':'boolean'}",
                        "{'const':'a'}",
                        "{'required':['a']}",
                        "{'type':'null'}");
            case 4 -> isInValue ? "{'$ref':'#'}" : "{}";
            case 5, 6, 7 ->
                "{'properties':{" + some(place, ",", name -> "'" + name + "':" + inner.apply(name)) + "}"
                        + pick(place + "type", "", ",'type':'object'")
                        + pick(place + "required", "", "", ",'required':['a']", ",'required':['a','b']")
                        + pick(
                                place + "others",
                                "",
                                closed,
                                ",'additionalProperties':false",
                                ",'additionalProperties':" + inner.apply("x"))
                        + pick(
                                place + "more",
                                "",
                                "",
                                "",
                                ",'patternProperties':{'[cd]':" + inner.apply("p") + "}",
                                ",'patternProperties':{'d':" + inner.apply("p") + "}",
                                ",'propertyNames':{'pattern':'[ab]'}",
                                ",'minProperties':2",
                                seed % 2 == 0
                                        ? ",'dependentRequired':{'b':['c']}"
                                        : ",'dependencies':{'b':" + same.apply("d") + "}")
                        + "}";
            case 8 ->
                "{'type':'array'"
                        + pick(
                                place + "items",
                                ",'items':",
                                seed % 2 == 0
                                        ? ",'prefixItems':[" + inner.apply("0") + "],'items':"
                                        : ",'items':[" + inner.apply("0") + "],'additionalItems':")
                        + inner.apply("i") + maybe.apply("minItems") + maybe.apply("maxItems")
                        + pick(place + "more", "", "", ",'uniqueItems':true", ",'contains':" + inner.apply("c")) + "}";
            case 9, 10, 11 ->
                "{'" + pick(place + "logic", "oneOf", "oneOf", "anyOf", "allOf") + "':[" + same.apply("z")
                        + some(place, "", name -> "," + same.apply(name)) + "]}";
            default ->
                pick(
                        place + "not",
                        "{'not':" + same.apply("n") + "}",
                        "{'if':" + same.apply("i") + ",'then':" + same.apply("t") + ",'else':" + same.apply("e") + "}");
        };
    }
}
