// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In the texts of these tests, single quotes stand for double quotes. */
final class AvroSchemaTest {

    private static final String ADDRESS = record("Address", "{'name':'city','type':'string'}");

    private static String record(String name, String fields) {
        return ("{'type':'record','name':'" + name + "','fields':[" + fields + "]}").replace('\'', '"');
    }

    private static ParsedSchema avro(String text) {
        return SchemaParser.parse(SchemaType.AVRO, text.replace('\'', '"'));
    }

    private static ParsedSchema order(String fields) {
        return avro(record("Order", fields));
    }

    private static String roundTrip(ParsedSchema schema, String json) {
        byte[] payload = schema.fromJson(json.replace('\'', '"'), List.of());
        return schema.toJson(ByteBuffer.wrap(payload), List.of()).replace('"', '\'');
    }

    @Test
    void identityIgnoresSpacesAndNormalizationIgnoresTheOrderOfAttributes() {
        assertThat(avro(" { 'type' : 'string' } ").text()).isEqualTo("\"string\"");
        ParsedSchema one = order("{'name':'a','type':'int','x':1,'y':2}");
        ParsedSchema other = order("{'y':2,'x':1,'type':'int','name':'a'}");
        assertThat(one.text()).isNotEqualTo(other.text());
        assertThat(one.normalizedText()).isEqualTo(other.normalizedText());
        assertThat(order("{'name':'a','type':'int','x':1,'y':2,'doc':'d'}").normalizedText())
                .isNotEqualTo(one.normalizedText());
    }

    @Test
    void referencesArePrintedByNameAndMayBeRepeatedInPlace() {
        String byName = record("Order", "{'name':'to','type':'Address'}");
        String inPlace = record("Order", "{'name':'to','type':" + ADDRESS + "}");
        Map<String, String> references = Map.of("Address", ADDRESS);
        ParsedSchema schema = SchemaParser.parse(SchemaType.AVRO, byName, references, true);
        assertThat(schema.text()).isEqualTo(byName);
        assertThat(schema.inlinedText()).isEqualTo(avro(inPlace).normalizedText());
        assertThat(SchemaParser.parse(SchemaType.AVRO, inPlace, references, true)
                        .text())
                .isEqualTo(byName);
        assertThat(roundTrip(schema, "{'to':{'city':'Oslo'}}")).isEqualTo("{'to':{'city':'Oslo'}}");
        assertThatThrownBy(() -> avro(byName))
                .isInstanceOf(InvalidSchemaException.class)
                .hasMessageContaining("Address");
    }

    @Test
    void storedSchemasLoadWithInvalidNamesAndDefaults() {
        String text = record("an-order", "{'name':'a-b','type':'int','default':'x'}");
        assertThatThrownBy(() -> avro(text)).isInstanceOf(InvalidSchemaException.class);
        assertThat(SchemaParser.parse(SchemaType.AVRO, text, Map.of(), false).text())
                .isEqualTo(text);
    }

    @Test
    void problemsNameTheField() {
        ParsedSchema old = order("{'name':'n','type':'int'},{'name':'to','type':['null'," + ADDRESS + "]}");
        assertThat(order("{'name':'n','type':'long'},{'name':'b','type':'int','default':1}")
                        .problemsReading(old, false))
                .isEmpty();
        assertThat(order("{'name':'n','type':'string'}").problemsReading(old, false))
                .containsExactly("field 'n': the reader's string cannot read the writer's int");
        String withZip = record("Address", "{'name':'zip','type':'string'}");
        assertThat(order("{'name':'to','type':['null'," + withZip + "]}").problemsReading(old, false))
                .contains("field 'to.zip': the reader has no default value, and the writer lacks the field");
        assertThat(avro(record("Other", "")).problemsReading(old, false))
                .singleElement()
                .asString()
                .contains("Other", "Order");
    }

    @Test
    void aComparisonWithExponentiallyManyPathsEnds() {
        Function<String, ParsedSchema> doubling = leaf -> {
            String type = record("R0", "{'name':'a','type':'" + leaf + "'}");
            for (int i = 1; i < 50; i++) {
                type = record("R" + i, "{'name':'a','type':" + type + "},{'name':'b','type':'R" + (i - 1) + "'}");
            }
            return avro(type);
        };
        assertThat(doubling.apply("int").problemsReading(doubling.apply("string"), false))
                .singleElement()
                .asString()
                .contains("too complex");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            'long' | 9007199254740991 | 9007199254740991
            'long' | 9223372036854775807 | '9223372036854775807'
            'long' | '-9007199254740993' | '-9007199254740993'
            'float' | 0.1 | 0.1
            'double' | 'NaN' | 'NaN'
            'bytes' | 'AP8=' | 'AP8='
            'string' | 'ä\\n' | 'ä\\n'
            ['null','string'] | 'a' | 'a'
            ['null','string'] | {'string':'a'} | 'a'
            ['null','string'] | null | null
            ['int','string'] | '1' | '1'
            ['float','long'] | 16777217 | 16777217
            {'type':'map','values':{'type':'array','items':'int'}} | {'a':[1,2],'b':[]} | {'a':[1,2],'b':[]}
            {'type':'int','logicalType':'date'} | 1 | '1970-01-02'
            {'type':'int','logicalType':'time-millis'} | '10:15' | '10:15:00'
            {'type':'long','logicalType':'timestamp-millis'} | '2024-05-01T12:00:00.5+02:00' | '2024-05-01T10:00:00.500Z'
            {'type':'long','logicalType':'timestamp-micros'} | -1 | '1969-12-31T23:59:59.999999Z'
            {'type':'long','logicalType':'local-timestamp-millis'} | '2024-05-01T12:00:00' | '2024-05-01T12:00:00'
            {'type':'bytes','logicalType':'decimal','precision':30,'scale':2} | 12.5 | 12.50
            {'type':'bytes','logicalType':'decimal','precision':38,'scale':18} | 12.5 | 12.500000000000000000
            {'type':'bytes','logicalType':'decimal','precision':30,'scale':2} | 12345678901234567.89 | '12345678901234567.89'
            {'type':'fixed','name':'F','size':8,'logicalType':'decimal','precision':9,'scale':2} | '-1' | -1.00
            {'type':'fixed','name':'F','size':16,'logicalType':'uuid'} | '00000000-0000-0001-0000-0000000000ff' | '00000000-0000-0001-0000-0000000000ff'
            """)
    void valuesHaveThePlainJsonForm(String type, String written, String read) {
        assertThat(roundTrip(avro(type), written)).isEqualTo(read);
    }

    @Test
    void missingFieldsTakeTheirDefaults() {
        ParsedSchema schema =
                order("{'name':'a','type':'bytes','default':'\\u00ff'},{'name':'b','type':['int','null']}");
        assertThat(roundTrip(schema, "{}")).isEqualTo("{'a':'/w==','b':null}");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            {'n':1,'to':[{'city':5}]} | field 'to[0].city': expected a string, found 5
            {'to':[]} | field 'n': the field is missing and has no default value
            {'n':1,'m':2} | field 'm': Order has no such field
            {'n':2147483648} | field 'n': expected an integer of 32 bits, found 2147483648
            {'n':1e999999999} | field 'n': expected an integer of 32 bits, found 1E+999999999
            {'n':1,'to':3} | field 'to': expected null or array, found 3
            """)
    void errorsNameTheField(String json, String message) {
        ParsedSchema schema = order(
                "{'name':'n','type':'int'},{'name':'to','type':['null',{'type':'array','items':" + ADDRESS + "}]}");
        assertThatThrownBy(() -> roundTrip(schema, json))
                .isInstanceOf(InvalidDataException.class)
                .hasMessage(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            'string' | feffffff0f | 0 bytes remain
            ['bytes'] | 0001 | a length of -1
            {'type':'array','items':'null'} | feffffffffffffff7f | longer than 1000 characters
            {'type':'record','name':'R','fields':[{'name':'r','type':'R'}]} | 00 | deeper than 100 levels
            {'type':'fixed','name':'F','size':2000000000} | 00 | 1 bytes remain
            'int' | 0000 | 1 bytes follow
            """)
    void hostileDataMeetsALimit(String type, String hex, String message) {
        ByteBuffer payload = ByteBuffer.wrap(HexFormat.of().parseHex(hex));
        assertThatThrownBy(() -> avro(type).toJson(payload, List.of(), 1000))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining(message);
    }

    @Test
    void aSchemaOfBytesHasNoLength() {
        assertThat(avro("'bytes'").toJson(UTF_8.encode("abc"), List.of())).isEqualTo("\"YWJj\"");
        assertThat(avro("'bytes'").fromJson("\"YWJj\"", List.of()))
                .asString(UTF_8)
                .isEqualTo("abc");
        assertThat(avro("['bytes']").fromJson("\"YWJj\"", List.of())).hasSize(5);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    Created,Deleted | {'Deleted':{'id':'1'}} | {'Deleted':{'id':'1'}}
                    Created,Deleted | {'id':'1'} | {'Created':{'id':'1'}}
                    Created,Counted | {'Counted':{'id':1}} | {'id':1}
                    'long','string' | {'long':5} | 5
                    'long','string' | {'long':'9007199254740993'} | {'long':'9007199254740993'}
                    'long','string' | '9007199254740993' | '9007199254740993'
                    'int','long' | {'long':5} | {'long':5}
                    'long','double' | 5.0 | {'double':5.0}
                    'long','double' | 5.5 | 5.5
                    'null','double' | -0.0 | -0.0
                    'bytes','string',Map | {'bytes':'AP8='} | {'bytes':'AP8='}
                    'bytes','string',Map | {'map':{'bytes':'AP8='}} | {'map':{'bytes':'AP8='}}
                    'bytes','string',Map | {'string':'a'} | {'string':'a'}
                    Created,Map | {'map':{'id':'1'}} | {'map':{'id':'1'}}
                    Created,Map | {'map':{'other':'1'}} | {'other':'1'}
                    """)
    void aUnionNamesItsBranchWhereThePlainValueIsAmbiguous(String branches, String written, String read) {
        ParsedSchema schema = avro("["
                + branches.replace("Created", record("Created", "{'name':'id','type':'string'}"))
                        .replace("Deleted", record("Deleted", "{'name':'id','type':'string'}"))
                        .replace("Counted", record("Counted", "{'name':'id','type':'int'}"))
                        .replace("Map", "{'type':'map','values':'string'}")
                + "]");
        assertThat(roundTrip(schema, written)).isEqualTo(read);
        assertThat(schema.fromJson(read.replace('\'', '"'), List.of()))
                .isEqualTo(schema.fromJson(written.replace('\'', '"'), List.of()));
    }

    @Test
    void nestedAmbiguousUnionsTakeLittleWork() {
        String next = "{'name':'next','type':['null','A',%s,{'type':'map','values':'A'}]}";
        ParsedSchema schema = avro(record("A", next.formatted(record("B", next.formatted("'B'")))));
        String json = "{'next':{'B':".repeat(40) + "{'next':null}" + "}}".repeat(40);
        assertThat(roundTrip(schema, json)).isEqualTo(json);
    }

    @Test
    void aFieldThatMatchesTwoOfTheWritersIsIncompatible() {
        ParsedSchema writer = order("{'name':'a','type':'int'},{'name':'b','type':'int'}");

        assertThat(order("{'name':'a','type':'int','aliases':['b']}").problemsReading(writer, false))
                .singleElement(STRING)
                .contains("aliases are ambiguous");
    }

    @Test
    void normalizationIgnoresTheOrderOfAliasesAndTheSpellingOfDefaults() {
        String fields =
                "{'name':'a','type':['double','null'],'default':%1$s,'aliases':[%2$s]},{'name':'b','type':{'type':'array','items':'float'},'default':[%1$s]}";
        assertThat(order(fields.formatted("0", "'y','x'")).normalizedText())
                .isEqualTo(order(fields.formatted("0.0", "'x','y'")).normalizedText());
    }
}
