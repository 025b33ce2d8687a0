// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In the texts of these tests, single quotes stand for double quotes. */
final class JsonSchemaTest {

    private static ParsedSchema json(String text) {
        return json(text, Map.of());
    }

    private static ParsedSchema json(String text, Map<String, String> references) {
        return SchemaParser.parse(SchemaType.JSON, text.replace('\'', '"'), references, true);
    }

    private static byte[] encode(ParsedSchema schema, String value) {
        return schema.fromJson(value.replace('\'', '"'), List.of());
    }

    @Test
    void identityIgnoresSpacesAndNormalizationIgnoresOrder() {
        ParsedSchema one = json("{ 'type': 'number', 'title': 'Price', 'maximum': 1.10 }");
        assertThat(one.text()).isEqualTo("{\"type\":\"number\",\"title\":\"Price\",\"maximum\":1.10}");
        assertThat(one.normalizedText())
                .isEqualTo(
                        json("{'maximum':1.10,'title':'Price','type':'number'}").text());
        assertThat(one.recordName(List.of())).isEqualTo("Price");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "city.json",
                "./city.json#/definitions/name",
                "https://shop.example/city.json#short",
                "city.json#/definitions/a%20b"
            })
    void referencesResolveByNameOrId(String ref) {
        String city =
                "{'$id':'https://shop.example/city.json','type':'string','definitions':{'name':{'$ref':'#'},'a b':{'$id':'#short','type':'string'}}}";
        ParsedSchema schema =
                json("{'properties':{'to':{'$ref':'" + ref + "'}}}", Map.of("city.json", city.replace('\'', '"')));
        assertThat(encode(schema, "{'to':'Oslo'}")).asString(UTF_8).isEqualTo("{\"to\":\"Oslo\"}");
        assertThatThrownBy(() -> encode(schema, "{'to':1}")).hasMessage("field 'to': integer found, string expected");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            {'type': | invalid JSON at line 1
            [] | #: expected a schema
            {'properties':{'a':{'type':'text'}}} | #/properties/a/type: expected null, boolean
            {'required':'a'} | #/required: expected an array of strings
            {'pattern':'('} | #/pattern: invalid regular expression
            {'$ref':'https://shop.example/other.json'} | the registry fetches nothing
            {'$ref':'classpath:draft-07/schema'} | the registry fetches nothing
            {'anyOf':[{'$ref':'#'}]} | does not include itself
            """)
    void errorsNameThePlace(String text, String message) {
        assertThatThrownBy(() -> json(text))
                .isInstanceOf(InvalidSchemaException.class)
                .hasMessageContaining(message);
    }

    @Test
    void storedSchemasLoadWithMalformedKeywords() {
        ParsedSchema schema =
                SchemaParser.parse(SchemaType.JSON, "{\"type\":\"string\",\"required\":true}", Map.of(), false);
        assertThatThrownBy(() -> encode(schema, "1")).hasMessageContaining("string expected");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            {'$schema':'http://json-schema.org/draft-04/schema#','minimum':1,'exclusiveMinimum':true} | 2 | 1
            {'items':[{'type':'string'}],'additionalItems':false} | ['a'] | ['a',1]
            {'$schema':'https://json-schema.org/draft/2020-12/schema','prefixItems':[{'const':1}]} | [1,2] | [2]
            {'$schema':'https://json-schema.org/draft/2019-09/schema','allOf':[{'properties':{'a':true}}],'unevaluatedProperties':false} | {'a':1} | {'b':1}
            {'dependencies':{'a':['b']}} | {'a':1,'b':1} | {'a':1}
            {'pattern':'^(?=.*[0-9])[a-z0-9]+$'} | 'a1' | 'ab'
            {'maximum':9007199254740992} | 9007199254740992 | 9007199254740993
            """)
    void eachDraftHasItsRules(String text, String valid, String invalid) {
        assertThat(encode(json(text), valid)).isNotEmpty();
        assertThatThrownBy(() -> encode(json(text), invalid)).isInstanceOf(InvalidDataException.class);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            {'properties':{'a':{'type':'string'}}} | {'properties':{}} |
            {'properties':{}} | {'properties':{'a':{'type':'string'}}} | field 'a': the reader restricts the property
            {'additionalProperties':false} | {'properties':{'a':{'type':'string'}},'additionalProperties':false} |
            {'properties':{'a':{}},'additionalProperties':false} | {'additionalProperties':false} | field 'a': the reader lacks the property
            {} | {'required':['a']} | field 'a': the reader requires
            {'type':'integer','exclusiveMinimum':0} | {'type':'number','minimum':1,'description':'new'} |
            {'items':{'properties':{'n':{'type':'number'}}}} | {'items':{'properties':{'n':{'type':'integer'}}}} | field '[].n': the reader rejects the writer's type number
            {'enum':['a','b']} | {'enum':['b','c','a']} |
            {'enum':['a','b']} | {'const':'a'} | the reader rejects the writer's value "b"
            {'type':'string','maxLength':5} | {'maxLength':4} | the writer allows values that violate the reader's maxLength 4
            {'type':'string'} | {'oneOf':[{'type':'null'},{'type':'string'}]} |
            {'type':['null','string']} | {'anyOf':[{'type':'null'},{'type':'string'}]} |
            {'type':'integer'} | {'oneOf':[{'type':'integer'},{'type':'number'}]} | a value of the writer can match the branches 0 and 1
            {'type':'object','required':['t'],'properties':{'t':{'const':1}}} | {'oneOf':[{'properties':{'t':{'const':1}}},{'properties':{'t':{'const':2}}}]} |
            {'properties':{'next':{'$ref':'#'},'n':{'type':'integer'}}} | {'properties':{'next':{'$ref':'#'},'n':{'type':'number'}}} |
            {'allOf':[{'required':['a']},{'required':['b']}]} | {'required':['b','a']} |
            {'if':{'required':['a']},'then':{'required':['b','c']}} | {'if':{'required':['a']},'then':{'required':['b']}} |
            """)
    void compatibility(String written, String read, String problem) {
        List<String> problems = json(read).problemsReading(json(written), false);
        if (problem == null) {
            assertThat(problems).isEmpty();
        } else {
            assertThat(problems).singleElement().asString().startsWith(problem);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lenientAllowsAddedAndRemovedPropertiesButNoOtherType(boolean isOpen) {
        Function<String, ParsedSchema> with =
                property -> json("{'properties':{" + property + "},'additionalProperties':" + isOpen + "}");
        ParsedSchema old = with.apply("'a':{'type':'string'}");
        assertThat(with.apply("'b':{'type':'string'}").problemsReading(old, true))
                .isEmpty();
        assertThat(with.apply("'a':{'type':'integer'}").problemsReading(old, true))
                .singleElement()
                .asString()
                .startsWith("field 'a'");
    }

    @Test
    void exponentialWorkEnds() {
        String choices = "{'allOf':["
                + String.join(",", Collections.nCopies(40, "{'anyOf':[{'minLength':1},{'minLength':2}]}")) + "]}";
        assertThat(json("{'minLength':1}").problemsReading(json(choices), false))
                .singleElement()
                .asString()
                .contains("too complex");
        String doubling = IntStream.range(0, 50)
                .mapToObj(i -> "'%d':{'allOf':[{'$ref':'#/d/%d'},{'$ref':'#/d/%2$d'}]}".formatted(i, i + 1))
                .collect(Collectors.joining(",", "{'$ref':'#/d/0','d':{", ",'50':{}}}"));
        assertThatThrownBy(() -> encode(json(doubling), "1")).hasMessageContaining("too many steps");
        assertThatThrownBy(() -> encode(json("{'pattern':'^(.*a){25}$'}"), "'" + "a".repeat(50) + "b'"))
                .hasMessageContaining("too many steps");
        assertThatThrownBy(() -> encode(json("{'multipleOf':0.3}"), "1e999999999"))
                .hasMessageContaining("digits");
    }

    @Test
    void manyErrorsInOneBranchDoNotChangeTheResult() {
        ParsedSchema schema = json("{'oneOf':[{'items':{'type':'string'}},{'items':{'type':'integer'}}]}");
        assertThat(encode(schema, "[" + "1,".repeat(1000) + "1]")).isNotEmpty();
        assertThatThrownBy(() -> encode(schema, "[" + "1,".repeat(1000) + "null]"))
                .hasMessageStartingWith("field '[");
    }

    @Test
    void readingChecksOnlyTheSyntax() {
        ParsedSchema schema = json("{'type':'string'}");
        assertThat(schema.toJson(UTF_8.encode("[9223372036854775807]"), List.of()))
                .isEqualTo("[9223372036854775807]");
        for (String malformed : List.of("", "{", "1 2", "[".repeat(101) + "]".repeat(101))) {
            assertThatThrownBy(() -> schema.toJson(UTF_8.encode(malformed), List.of()))
                    .isInstanceOf(InvalidDataException.class);
        }
    }
}
