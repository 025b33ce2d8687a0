// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The default verdicts under BACKWARD, and those with a proof. Single quotes stand for double quotes. */
final class ConfluentVerdictsTest {

    private static List<Boolean> verdicts(ParsedSchema before, ParsedSchema after) {
        return Stream.of(false, true)
                .map(proof -> after.problemsReading(before, new CompatibilityCheck(false, proof))
                        .isEmpty())
                .toList();
    }

    private static ParsedSchema json(String text) {
        String expanded = text.replaceAll("has\\((\\w+)\\)", "{'type':'object','required':['$1']}")
                .replace("CLOSED", "'type':'object','additionalProperties':false")
                .replace(
                        "SEALED",
                        "'$schema':'https://json-schema.org/draft/2020-12/schema','unevaluatedProperties':false");
        return SchemaParser.parse(SchemaType.JSON, expanded.replace('\'', '"'));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {'oneOf':[has(paid),has(sent)]} | {'oneOf':[has(paid),has(sent),has(lost)]} | true | false
                    {'oneOf':[has(paid),has(sent)]} | {'oneOf':[has(paid)]} | false | false
                    {'oneOf':[{CLOSED,'properties':{'a':{}}},{CLOSED,'properties':{'b':{}}}]} | {'oneOf':[{CLOSED,'properties':{'a':{},'c':{}}},{CLOSED,'properties':{'b':{}}}]} | true | false
                    {'oneOf':[{'type':'integer'},{'type':'string'}]} | {'oneOf':[{'type':'number'},{'type':'integer'},{'type':'string'}]} | true | false
                    {'oneOf':[{'type':'integer'},{'type':'number'}]} | {'oneOf':[{'type':'number'},{'type':'integer'},{'type':'null'}]} | true | false
                    {'oneOf':[{'type':'integer'},{'type':'string'}]} | {'oneOf':[{'type':'integer'},{'type':'null'}]} | false | false
                    {CLOSED} | {CLOSED,'properties':{'a':{'default':1}},'required':['a']} | true | false
                    {CLOSED} | {CLOSED,'properties':{'a':{}},'required':['a']} | false | false
                    {'properties':{'a':{}}} | {'properties':{'a':{'default':1}},'required':['a']} | true | false
                    {SEALED,'allOf':[{'properties':{'a':{'enum':[1]}}}]} | {SEALED,'allOf':[{'properties':{'a':{'enum':[1,2]}}}]} | true | false
                    {SEALED,'$ref':'#/d','d':{'properties':{'a':{'enum':[1]}}}} | {SEALED,'$ref':'#/d','d':{'properties':{'a':{'enum':[1,2]}}}} | true | false
                    {SEALED,'allOf':[{'properties':{'a':{'enum':[1,2]}}}]} | {SEALED,'allOf':[{'properties':{'a':{'enum':[1]}}}]} | false | false
                    {'not':{'type':['string','null']}} | {'not':{'type':'string'}} | true | false
                    {'not':{'type':'string'}} | {'not':{'type':['string','null']}} | false | false
                    {'type':'object'} | {'type':'object','properties':{'a':{'type':'string'}}} | false | false
                    {CLOSED,'properties':{'a':{}}} | {CLOSED} | false | false
                    {'type':'array','items':{'type':'number'}} | {'type':'array','items':{'type':'integer'}} | false | false
                    {'type':'string','maxLength':5} | {'type':'string','maxLength':4} | false | false
                    {'properties':{'next':{'$ref':'#'},'n':{'type':'number'}}} | {'properties':{'next':{'$ref':'#'},'n':{'type':'integer'}}} | false | false
                    {'enum':['a']} | {'type':'string'} | true | true
                    """)
    void jsonSchema(String before, String after, boolean byDefault, boolean withProof) {
        assertThat(verdicts(json(before), json(after))).containsExactly(byDefault, withProof);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    required int32 a = 1; | optional int32 b = 2; | false | true
                    optional int32 a = 1; | repeated int32 a = 1; | false | true
                    required int32 a = 1; | optional int32 a = 1; | false | true
                    optional string a = 1; | repeated bytes a = 1; | true | true
                    optional string a = 1; | required string a = 1; | true | false
                    optional int32 a = 1; | optional int32 a = 1; required int32 b = 2; | false | false
                    oneof o { int32 a = 1; int32 b = 2; } | oneof o { int32 a = 1; } optional int32 b = 2; | false | true
                    oneof o { int32 a = 1; } oneof p { int32 b = 2; } | oneof q { int32 a = 1; int32 b = 2; } | true | false
                    oneof o { int32 a = 1; } optional int32 b = 2; | oneof o { int32 a = 1; int32 b = 2; } | false | false
                    """)
    void protobuf(String before, String after, boolean byDefault, boolean withProof) {
        Function<String, ParsedSchema> message =
                fields -> SchemaParser.parse(SchemaType.PROTOBUF, "message A {" + fields + "}");
        assertThat(verdicts(message.apply(before), message.apply(after))).containsExactly(byDefault, withProof);
    }

    @Test
    void aMessageMayMoveToAnotherImportedPackage() {
        BiFunction<String, String, ParsedSchema> using = (where, type) -> SchemaParser.parse(
                SchemaType.PROTOBUF,
                "import 'm.proto'; message A { optional " + where + ".M m = 1; }",
                Map.of("m.proto", "package " + where + "; message M { optional " + type + " a = 1; }"),
                true);
        assertThat(verdicts(using.apply("v1", "int32"), using.apply("v2", "int32")))
                .containsExactly(true, false);
        assertThat(verdicts(using.apply("v1", "int32"), using.apply("v2", "string")))
                .containsExactly(false, false);
    }
}
