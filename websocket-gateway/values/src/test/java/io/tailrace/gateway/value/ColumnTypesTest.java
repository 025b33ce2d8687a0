// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.value;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.gateway.request.BadFrameException;
import io.tailrace.gateway.request.Filter.Comparison;
import io.tailrace.gateway.request.Filter.FieldTest;
import io.tailrace.gateway.request.Filters;
import io.tailrace.protocol.view.ColumnType;
import io.tailrace.protocol.view.ColumnTypes;
import io.tailrace.protocol.view.ViewDefinition;
import io.vertx.core.json.Json;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Single quotes in these texts stand for those of JSON. */
final class ColumnTypesTest {

    /** The values of each type in ascending order. An equals sign joins those that are equal. */
    private static final Map<ColumnType, String> ASCENDING = Map.ofEntries(
            Map.entry(
                    ColumnType.TEXT,
                    "'' < '-infinity' < '01067' < '10' < '2027-01-05' < '9' < 'Z' < 'a' < 'é' < 'я' < '\\ufffd' < '😀'"),
            Map.entry(ColumnType.INTEGER, "-2147483648 < -10 < -9 < 0 = -0 < 9 = '9' = 9.0 < 10 = 1e1"),
            Map.entry(
                    ColumnType.BIGINT,
                    "-9223372036854775808 < 9007199254740992 < 9007199254740993 = '9007199254740993' < 9223372036854775807"),
            Map.entry(
                    ColumnType.NUMERIC,
                    "'-Infinity' = 'NEGATIVE_INFINITY' < -1e900 < -1.25 < -1.2 < 0 < 1e-900 < 0.1 < '0.10000000000000000001'"
                            + " < 19.9 = '19.90' < '1E+3' < 1e900 < 'Infinity' < 'NaN' = 'NAN'"),
            Map.entry(ColumnType.NUMBER, "-1 < 0.1 = 0.10000000000000001 < 9007199254740992 < 9007199254740993"),
            Map.entry(
                    ColumnType.DOUBLE,
                    "'-Infinity' < -1.7976931348623157e308 < -0.0 = 0 < 4.9e-324 < 9007199254740992 = 9007199254740993"
                            + " < 'Infinity' < 'NaN'"),
            Map.entry(ColumnType.BOOLEAN, "false = 0 < true = 1"),
            Map.entry(
                    ColumnType.DATE,
                    "'-infinity' < '0000-00-00' < '-4712-01-01' < '-0043-03-15' = '0044-03-15 BC' < '1969-12-31' < '2027-01-05'"
                            + " < '+10000-01-01' < '+5874897-12-31' < 'infinity' = '+5877611-06-21'"),
            Map.entry(
                    ColumnType.TIMESTAMP,
                    "'-infinity' < '-4712-01-01T00:00:00' < '2027-01-05T12:00:00' = '2027-01-05 12:00' = '2027-01-05T12:00+02:00'"
                            + " < '2027-01-05T12:00:00.000001' < '2027-01-05T12:00:00.5' < '+294276-12-31T23:59:59.999999' < 'infinity'"),
            Map.entry(
                    ColumnType.TIMESTAMPTZ,
                    "'-infinity' < '-0001-01-01T00:00Z' < '2027-01-05T13:00+02:00' < '2027-01-05T12:00Z' = '2027-01-05 13:00:00+01'"
                            + " = '2027-01-05T12:00' < '2027-01-05T12:00:00.001Z' < '2027-01-05T12:00-00:00:01' < 'infinity'"),
            Map.entry(
                    ColumnType.TIME,
                    "'-838:59:59' < '-00:00:00.5' < '00:00' < '09:30:00' = '09:30' < '23:59:59.999999' < '24:00:00' < '100:00:00'"),
            Map.entry(
                    ColumnType.TIMETZ,
                    "'00:30+02:00' < '00:00Z' < '14:00+02:00' < '12:00Z' = '12:00+00' < '07:00-05:00' < '23:00-05:00'"),
            Map.entry(
                    ColumnType.UUID,
                    "'00000000-0000-0000-0000-000000000009' < '0a000000-0000-0000-0000-000000000000'"
                            + " = '0A000000000000000000000000000000' < 'B0000000-0000-0000-0000-000000000000'"
                            + " < 'f0000000-0000-0000-0000-000000000000'"));

    private static final ViewDefinition VIEW = ViewDefinition.of(Map.of(
                    ViewDefinition.SOURCE,
                    "shipments",
                    ViewDefinition.COLUMNS,
                    "ref,weight,due,at,dest,tags,extra,free",
                    ViewDefinition.TYPES,
                    "ref:text,weight:numeric,due:date,at:timestamptz,dest:object,dest.city:text,dest.zip:text,tags:text[],"
                            + "extra:json,extra.since:date"))
            .orElseThrow();

    @ParameterizedTest
    @EnumSource
    void aTypedFieldEqualsTheConvertedValue(ColumnType type) {
        Field field = new Field(false, List.of("a"), Optional.of(type));
        for (String json : (String.join(" < ", ASCENDING.values()) + " < '007' < '-0.50' < '1.' < null < {}")
                .split(" [<=] ", -1)) {
            Fields fields = Fields.of(UTF_8.encode("{\"a\":" + json.replace('\'', '"') + "}"));
            Value expected = fields.get(Field.parse("a")).as(type);
            Value read = fields.get(field);
            assertThat(Arrays.asList(read, read.decimal(), read.nonFinite()))
                    .as(json)
                    .containsExactly(expected, expected.decimal(), expected.nonFinite());
            assertThat(read.key()).as(json).isEqualTo(expected.key());
        }
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"ANY", "JSON", "OBJECT"})
    void filtersOrdersAndGroupsAgreeOverTheWholeRange(ColumnType type) {
        List<List<Value>> groups = Stream.of(ASCENDING.get(type).split(" < ", -1))
                .map(equal -> Stream.of(equal.split(" = ", -1))
                        .map(ColumnTypesTest::value)
                        .toList())
                .toList();
        for (int i = 0; i < groups.size(); i++) {
            for (Value raw : groups.get(i)) {
                Value typed = raw.as(type);
                assertThat(Value.ofKey(typed.sortKey(), type).key())
                        .as("%s", raw)
                        .isEqualTo(typed.key());
                for (int j = 0; j < groups.size(); j++) {
                    for (Value other : groups.get(j)) {
                        assertThat(List.of(typed.compareTo(other.as(type)), typed.compareWith(other.asOperandOf(type))))
                                .as("%s, %s", raw, other)
                                .containsOnly(Integer.signum(i - j));
                    }
                }
            }
        }
    }

    /** The values of other types are the misfits. */
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"JSON", "OBJECT"})
    void keysAndHashesNeverContradictATest(ColumnType type) {
        Field field = new Field(false, List.of("a"), Optional.of(type).filter(ColumnType::isScalar));
        List<Value> all = samples();
        for (Value operand : all) {
            for (Comparison comparison : Comparison.values()) {
                boolean isEquality = comparison == Comparison.EQ || comparison == Comparison.NE;
                boolean isValid = comparison == Comparison.PREFIX
                        ? operand.asString() != null && !type.isNumber()
                        : operand.asOperandOf(type).isScalar() && (isEquality || !operand.isNull());
                if (isValid) {
                    assertRanges(new FieldTest(field, comparison, List.of(operand)), all);
                }
            }
        }
        List<Value> several = all.stream()
                .filter(it -> it.asOperandOf(type).isScalar() && it.hashCode() % 2 == 0)
                .toList();
        assertRanges(new FieldTest(field, Comparison.EQ, several), all);
    }

    private static void assertRanges(FieldTest test, List<Value> all) {
        List<KeyRange> ranges = test.keyRanges();
        for (Value raw : all) {
            Value value = raw.as(test.field().type());
            boolean holds = !value.equals(Value.MISSING) && test.holdsFor(value);
            KeyRange range = ranges.stream()
                    .filter(it -> it.contains(value.key()))
                    .findAny()
                    .orElse(null);
            Set<Object> hashes = new HashSet<>();
            value.addHashKeys(hashes);
            boolean isLost =
                    holds && test.isEquality() && test.hashKeys().stream().noneMatch(hashes::contains);
            boolean isMisjudged = value.isMisfit() && holds != (test.comparison() == Comparison.NE);
            if (isLost || isMisjudged || (range == null ? holds : range.isSure() && !holds)) {
                throw new AssertionError(test + " for " + raw + ": " + holds);
            }
        }
    }

    @Test
    void withoutATypeGreaterThanContinuesTheOrderOfStrings() {
        List<Value> strings = samples().stream()
                .filter(it -> it.asString() != null && IsoTime.startOfYearOrMonth(it.asString()) == null)
                .toList();
        for (Value last : strings) {
            for (Value row : strings) {
                assertThat(row.compareWith(last))
                        .as("%s, %s", row, last)
                        .isEqualTo(Integer.signum(Arrays.compareUnsigned(row.sortKey(), last.sortKey())));
            }
            assertThat(Value.ofKey(last.key(), ColumnType.ANY)).as("%s", last).isNotNull();
        }
        assertThat(Stream.of("80331", "10", "01067", "09", "20095")
                        .map(Value::of)
                        .sorted())
                .map(Value::asString)
                .containsExactly("09", "10", "01067", "20095", "80331");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
            'at':{'ge':'2026-12-10','le':'2026-12-10'} | true
            'at':'2026-12-10'                          | true
            'at':'2026-12'                             | true
            'at':{'gt':'2026-12-10'}                   | false
            'at':{'lt':'2026-12-10'}                   | false
            'at':{'prefix':'2026-12'}                  | true
            'due':{'gt':'2027-06-01T00:00:00.000Z'}    | true
            'ref':{'lt':'9'}                           | true
            'weight':{'ne':1}                          | true
            'weight':{'gt':1}                          | false
            'dest.zip':{'lt':'2'}                      | true
            'tags.*':{'gt':'10'}                       | true
            'tags.0':{'gt':'10'}                       | true
            'extra.since':{'le':'2020'}                | true
            'extra.other':1                            | true
            """)
    void aViewComparesByItsTypes(String tests, boolean matches) {
        Fields row = Fields.of(UTF_8.encode(json(
                "{'ref':'10','weight':'heavy','due':'infinity','at':'2026-12-10T23:59:59.9Z','dest':{'zip':'10115'},"
                        + "'tags':['9'],'extra':'{\\'since\\':\\'2020-05-01\\',\\'other\\':1}'}")));

        assertThat(typed(tests).stream().allMatch(it -> row.anyMatch(it.field(), it::holdsFor)))
                .isEqualTo(matches);
        assertThat(row.get(Field.parse("weight").typedBy(VIEW)).sortKey()).isNull();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
            'ref':{'gt':100}        | json.ref has the type text, which 100 does not fit; pass a string
            'due':{'in':['soon']}   | pass a date
            'due':'2027-02-30'      | pass a date
            'weight':{'prefix':'1'} | has no prefix
            'ref.x':1               | can never match, because "ref" has the type text
            'dest.ctiy':'Berlin'    | "dest" has no field "ctiy"; it has city, zip
            'tags.name':'a'         | is an array
            'secret.x':1            | the view has no column "secret"
            """)
    void aTestThatCanNeverHoldIsAnError(String tests, String cause) {
        assertThatThrownBy(() -> typed(tests))
                .isInstanceOf(BadFrameException.class)
                .hasMessageContaining(cause);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
            1;2.5;null                              | a:number
            1;9007199254740993                      | a:bigint
            1.5;'-Infinity'                         | a:double
            '09';'10';'2027-01-05'                  | a:text
            '19.90';'20'                            | a:any
            '5';'20'                                | a:any
            '01067';'80331'                         | a:text
            '4711';'B-12'                           | a:text
            1;'one'                                 | a:any
            '2027-01-05';'infinity'                 | a:date
            '2027-01-05T12:00Z';'2027-01-05T12:00'  | a:timestamptz
            '{}';'[1]'                              | a:json
            ['x'];[]                                | a:text[]
            {'c':'x','z':null};{'c':'y','z':null}   | a:object,a.c:text,a.z:any
            {'c':'x','z':1};{'c':'y'}               | a:any,a.c:text
            [{'n':1},{'n':2}]                       | a:object[],a.*.n:number
            null                                    | ~~
            """)
    void aSampleSuggestsTypes(String values, String expected) {
        TypeGuess guess = new TypeGuess();
        Stream.of(json(values).split(";", -1)).forEach(guess::add);
        Map<String, ColumnType> types = new LinkedHashMap<>();
        guess.addTo(types, "a");

        assertThat(ColumnTypes.format(types)).isEqualTo(expected);
        assertThat(ColumnTypes.parse(expected)).isEqualTo(types);
    }

    @Test
    void aDateColumnKeepsTheTimestampsThatComeLater() {
        Value morning = value("'2027-01-05T09:30:00'").as(ColumnType.DATE);
        Value day = value("'2027-01-05'").as(ColumnType.DATE);

        assertThat(typed("'due':{'ge':'2027-01-01','le':'2027-01-05'}")).allMatch(it -> it.holdsFor(morning));
        assertThat(morning).isGreaterThan(day);
        assertThat(Stream.of(day, morning, value("'0000-00-00'").as(ColumnType.DATE)))
                .map(it -> Value.ofKey(it.key(), ColumnType.DATE).asString())
                .containsExactly("2027-01-05", "2027-01-05T09:30:00", "0000-00-00");
    }

    /** The order of a column must not depend on the rows that its sample happens to have. */
    @Test
    void aDeclaredStringOfDigitsIsAText() {
        TypeGuess guess = new TypeGuess();
        guess.add(json("'20'"));
        assertThat(guess.forDeclaredText()).isEqualTo(ColumnType.TEXT);

        guess.add(json("'9.5'"));
        assertThat(guess.forDeclaredText()).isEqualTo(ColumnType.TEXT);
    }

    @Test
    void schemasDeclareTypes() {
        FieldTypes connect = FieldTypes.ofConnect(
                json(
                        """
                {'type':'struct','fields':[{'field':'a','type':'struct','name':'date','fields':[{'field':'city','type':'string'},
                {'field':'at','type':'array','items':{'type':'string','name':'io.debezium.time.ZonedTimestamp'}}]}]}"""));
        FieldTypes avro = FieldTypes.ofAvro(
                json(
                        """
                {'type':'record','name':'R','fields':[{'name':'a','type':{'type':'record','name':'A','fields':[
                {'name':'city','type':['null','string']},
                {'name':'at','type':{'type':'array','items':{'type':'long','logicalType':'timestamp-millis'}}}]}}]}"""));
        FieldTypes jsonSchema = FieldTypes.ofJsonSchema(
                json(
                        """
                {'type':'object','properties':{'a':{'type':'object','additionalProperties':false,'properties':{
                'city':{'type':['null','string']},'at':{'type':'array','items':{'type':'string','format':'date-time'}}}}}}"""));

        assertThat(List.of(connect, avro, jsonSchema))
                .map(it -> ColumnTypes.format(Fields.of(UTF_8.encode("{}"), it).declaredTypes(List.of("a"))))
                .containsOnly("a:object,a.at:timestamptz[],a.city:text");
    }

    @Test
    void aLongOperandKeepsItsDigitsBetweenNodes() {
        Value operand = value("0.10000000000000000001").asOperandOf(ColumnType.NUMERIC);

        assertThat(Value.of(Json.decodeValue(operand.toString())).asOperandOf(ColumnType.NUMERIC))
                .isEqualByComparingTo(operand);
        assertThat(operand.decimal()).isEqualByComparingTo("0.10000000000000000001");
    }

    @Test
    void mutatedTextsNeverThrow() {
        Random random = new Random(1);
        List<String> texts = samples().stream()
                .map(Value::asString)
                .filter(it -> it != null && !it.isEmpty())
                .toList();
        for (int i = 0; i < 3000; i++) {
            StringBuilder text = new StringBuilder(texts.get(random.nextInt(texts.size())));
            int at = random.nextInt(text.length());
            text.replace(at, at + random.nextInt(2), "099-+:.Te Z".substring(i % 10, i % 10 + 2));
            for (ColumnType type : ColumnType.values()) {
                Value value = Value.of(text.toString()).as(type);
                assertThat(Value.ofKey(value.key(), type).isMisfit())
                        .as("%s as %s", text, type)
                        .isEqualTo(value.isMisfit());
            }
        }
    }

    private static List<Value> samples() {
        List<Value> all = new ArrayList<>(List.of(Value.MISSING, Value.NULL, Value.OTHER));
        Stream.concat(
                        Stream.of(ColumnType.values()).map(ASCENDING::get).filter(it -> it != null),
                        Stream.of("'007' < '7' < 7 < '1.1' < '1.10' < '2027' < '2027-01' < '2027-01-05_a' < '12A'"))
                .flatMap(it -> Stream.of(it.split(" [<=] ", -1)))
                .distinct()
                .forEach(it -> all.add(value(it)));
        return all;
    }

    private static List<FieldTest> typed(String tests) {
        return Filters.parse(json("{'json':{" + tests + "}}")).typedBy(VIEW).fields();
    }

    private static Value value(String json) {
        return Fields.of(UTF_8.encode(json("{'a':" + json + "}"))).get(Field.parse("a"));
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }
}
