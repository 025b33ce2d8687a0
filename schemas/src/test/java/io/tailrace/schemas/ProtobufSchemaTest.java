// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ProtobufSchemaTest {

    private static final String PROTO3 = "syntax = 'proto3'; package shop; ";

    /** Uses most of the language. */
    static final String ORDERS =
            """
            syntax = "proto3";
            package shop;
            import "google/type/money.proto";
            import "confluent/meta.proto";
            import "google/protobuf/descriptor.proto";
            option java_package = "com.shop";
            option go_package = "shop/";
            extend google.protobuf.MessageOptions { repeated string owner = 50000; }
            // An order
            message Order {
              option (owner) = "b";
              option (owner) = "ä\\"";
              reserved 9, 20 to max;
              reserved "old";
              message Line { string sku = 1 [(confluent.field_meta) = { tags: ["PII", "x"], params: { key: "k", value: "v" } }]; }
              map<string, Line> lines = 1;
              message Note { optional string text = 1 [json_name = "t", deprecated = true]; }
              oneof payment { string card = 2; google.type.Money cash = 3 [(confluent.field_meta).doc = "d"]; }
              repeated State states = 4 [packed = false];
            }
            enum State { option allow_alias = true; reserved 5 to max; NEW = 0; FRESH = 0; LOST = -1 [deprecated = true]; }
            service Orders { rpc Watch(Order) returns (stream Order.Note) { option deprecated = true; } }
            """;

    static final String OLD_ORDERS =
            """
            message Order {
              required int32 id = 1 [default = -5];
              optional bytes tag = 2 [default = "\\377\\""];
              optional string text = 3 [default = "a\\n"];
              repeated group Line = 4 { optional double price = 5 [default = inf]; }
              extensions 100 to 199;
            }
            extend Order { optional int32 extra = 100; }
            """;

    static final String EDITION_2023 =
            """
            // edition = "1999";
            edition = "2023";
            package shop;
            option features.enum_type = CLOSED;
            message Order {
              reserved old, older;
              int32 explicit = 1 [default = 7];
              int32 implicit = 2 [features.field_presence = IMPLICIT];
              string id = 3 [features.field_presence = LEGACY_REQUIRED, default = "reserved a;"];
              Line line = 4 [features.message_encoding = DELIMITED];
              repeated int32 sizes = 5 [features.repeated_field_encoding = EXPANDED];
              map<string, State> states = 6;
              extensions 100 to 199;
              message Line { bool gift = 1; }
            }
            enum State { NEW = 1; }
            """;

    static final String EDITION_2024 =
            """
            edition = "2024";
            import option "google/protobuf/descriptor.proto";
            local message Order { export enum State { NEW = 0; } State state = 1; }
            """;

    private static ParsedSchema proto(String text) {
        return SchemaParser.parse(SchemaType.PROTOBUF, text);
    }

    private static String roundTrip(ParsedSchema schema, String json) {
        byte[] payload = schema.fromJson(json.replace('\'', '"'), List.of());
        return schema.toJson(ByteBuffer.wrap(payload), List.of()).replace('"', '\'');
    }

    @Test
    void thePrintedFormIsFixed() {
        assertThat(proto(ORDERS).text())
                .isEqualTo(
                        """
                syntax = "proto3";
                package shop;

                import "google/type/money.proto";
                import "confluent/meta.proto";
                import "google/protobuf/descriptor.proto";

                option java_package = "com.shop";
                option go_package = "shop/";

                message Order {
                  reserved 9;
                  reserved 20 to max;
                  reserved "old";

                  option (owner) = "b";
                  option (owner) = "ä\\"";

                  map<string, Line> lines = 1;
                  repeated State states = 4 [packed = false];

                  oneof payment {
                    string card = 2;
                    google.type.Money cash = 3 [(confluent.field_meta).doc = "d"];
                  }

                  message Line {
                    string sku = 1 [(confluent.field_meta) = {tags: ["PII", "x"], params: {key: "k", value: "v"}}];
                  }
                  message Note {
                    optional string text = 1 [
                      deprecated = true,
                      json_name = "t"
                    ];
                  }
                }
                enum State {
                  reserved 5 to max;
                  option allow_alias = true;
                  NEW = 0;
                  FRESH = 0;
                  LOST = -1 [deprecated = true];
                }

                extend google.protobuf.MessageOptions {
                  repeated string owner = 50000;
                }

                service Orders {
                  rpc Watch (Order) returns (stream Order.Note) {
                    option deprecated = true;
                  };
                }
                """);
    }

    @ParameterizedTest
    @ValueSource(strings = {ORDERS, OLD_ORDERS, EDITION_2023, EDITION_2024})
    void textAndDescriptorAreTheSameSchema(String text) {
        ParsedSchema schema = proto(text);
        assertThat(proto(schema.text()).text()).isEqualTo(schema.text());
        ParsedSchema fromDescriptor = proto(schema.serializedText());
        assertThat(fromDescriptor.normalizedText()).isEqualTo(schema.normalizedText());
        assertThat(fromDescriptor.serializedText())
                .isEqualTo(proto(schema.text()).serializedText());
        assertThat(proto(schema.normalizedText()).normalizedText()).isEqualTo(schema.normalizedText());
    }

    @Test
    void normalizationIgnoresOrdersAndShortNames() {
        String date = "import 'google/type/date.proto';";
        String empty = "import 'google/protobuf/empty.proto';";
        ParsedSchema one =
                proto(PROTO3 + date + empty + "option go_package='a'; option java_package='b'; message A { A a = 1; }");
        ParsedSchema other = proto(
                PROTO3 + empty + date + "option java_package='b'; option go_package='a'; message A { .shop.A a = 1; }");
        assertThat(one.text()).isNotEqualTo(other.text());
        assertThat(one.normalizedText()).isEqualTo(other.normalizedText());
    }

    @Test
    void allBuiltInImportsLink() throws IOException {
        try (InputStream in = BuiltInImports.class.getResourceAsStream("built-in-imports.txt")) {
            assertThat(new String(in.readAllBytes(), UTF_8).lines().filter(line -> line.startsWith("== ")))
                    .hasSize(21)
                    .allMatch(line -> BuiltInImports.find(line.substring(3)) != null);
        }
    }

    @Test
    void importsComeFromReferencesInEitherForm() {
        String city = PROTO3 + "message City { string name = 1; }";
        String address = PROTO3 + "import 'city.proto'; message Address { City city = 1; }";
        String order = PROTO3 + "import 'address.proto'; message Order { Address to = 1; }";
        Map<String, String> references = Map.of("city.proto", proto(city).serializedText(), "address.proto", address);
        ParsedSchema schema = SchemaParser.parse(SchemaType.PROTOBUF, order, references, true);
        assertThat(roundTrip(schema, "{'to':{'city':{}}}")).isEqualTo("{'to':{'city':{'name':''}}}");
        ParsedSchema changed = SchemaParser.parse(
                SchemaType.PROTOBUF,
                order,
                Map.of("city.proto", city.replace("string", "int32"), "address.proto", address),
                true);
        assertThat(changed.problemsReading(schema, false))
                .containsExactly("field 'shop.City.name': the reader's int32 cannot read the writer's string");
        assertThatThrownBy(() -> SchemaParser.parse(SchemaType.PROTOBUF, order, Map.of("address.proto", order), true))
                .hasMessageContaining("imports itself");
    }

    @Test
    void theIndexCountsTheMessageBlocksOfTheText() {
        ParsedSchema schema = proto(ORDERS);
        assertThat(schema.recordNames()).containsExactly("shop.Order", "shop.Order.Line", "shop.Order.Note");
        assertThat(schema.messageIndex("Note")).containsExactly(0, 1);
        assertThat(schema.recordName(List.of(0, 1))).isEqualTo("shop.Order.Note");
        assertThatThrownBy(() -> schema.recordName(List.of(0, 2))).isInstanceOf(InvalidDataException.class);
        assertThatThrownBy(() -> schema.recordName(List.of(1))).isInstanceOf(InvalidDataException.class);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            message A { int32 a = ; } | default:1:
            message A { B b = 1; } | shop.A.b: "B" is not defined
            message A { int32 a = 1; int32 b = 1; } | shop.A.b: Field number 1 has already been used
            message A { reserved 1; int32 a = 1; } | shop.A.a: the number 1 is reserved
            message A { map<double, A> a = 1; } | the key of a map
            enum E { A = 1; } | shop.E: the first value
            import 'other.proto'; | 'other.proto' is not among the schema's references
            """)
    void errorsNameThePlace(String text, String message) {
        assertThatThrownBy(() -> proto(PROTO3 + text))
                .isInstanceOf(InvalidSchemaException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            int32 a = 1; string b = 2; | bool c = 1; bytes b = 2; float d = 3; |
            map<string, int32> a = 1; | map<string, int64> b = 1; |
            int32 a = 1; | oneof o { int32 a = 1; int32 b = 2; } |
            int32 a = 1; | sint32 a = 1; | field 'shop.A.a': the reader's sint32 cannot read the writer's int32
            repeated int32 a = 1; | int32 a = 1; | field 'shop.A.a': the reader's single value
            message B {} | | the reader lacks the writer's message shop.A.B
            oneof o { int32 a = 1; int32 b = 2; } | oneof o { int32 a = 1; } | field 'shop.A.b': the reader's oneof 'o' lacks
            int32 a = 1; int32 b = 2; | oneof o { int32 a = 1; int32 b = 2; } | field 'shop.A.b': the writer can set
            """)
    void compatibility(String written, String read, String problem) {
        List<String> problems = proto(PROTO3 + "message A {" + Objects.toString(read, "") + "}")
                .problemsReading(proto(PROTO3 + "message A {" + written + "}"), false);
        if (problem == null) {
            assertThat(problems).isEmpty();
        } else {
            assertThat(problems).singleElement().asString().startsWith(problem);
        }
    }

    @Test
    void packageRequiredFieldsAndTypeMatter() {
        ParsedSchema old = proto("message A {}");
        assertThat(proto("package p; message A {}").problemsReading(old, false))
                .singleElement()
                .asString()
                .contains("package");
        assertThat(proto("message A { required int32 a = 1; }").problemsReading(old, false))
                .singleElement()
                .asString()
                .contains("'A.a'", "requires");
        assertThat(SchemaParser.parse(SchemaType.JSON, "{}").problemsReading(old, false))
                .singleElement()
                .asString()
                .contains("JSON", "PROTOBUF");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            int64 | '5' | 5
            uint64 | 18446744073709551615 | '18446744073709551615'
            fixed32 | 4294967295 | 4294967295
            float | 0.1 | 0.1
            bytes | 'AP8' | 'AP8='
            string | null | ''
            E | 1 | 'ONE'
            E | 7 | 7
            repeated sint32 | [-1,2] | [-1,2]
            map<uint32, E> | {'4294967295':'ONE'} | {'4294967295':'ONE'}
            map<bool, string> | {'true':'x'} | {'true':'x'}
            google.protobuf.Timestamp | '2024-05-01T12:00:00.5+02:00' | '2024-05-01T10:00:00.500Z'
            google.protobuf.Duration | '-1.50s' | '-1.5s'
            google.protobuf.Int32Value | 0 | 0
            google.protobuf.Struct | {'a':[1.5,null,{'b':true}]} | {'a':[1.5,null,{'b':true}]}
            confluent.type.Decimal | '12.50' | 12.50
                    double | -0.0 | -0.0
                    float | '-0' | -0.0
                    google.protobuf.Duration | {'seconds':1,'nanos':-1} | {'seconds':1,'nanos':-1}
                    google.protobuf.Timestamp | {'seconds':1,'nanos':-1} | {'seconds':1,'nanos':-1}
                    google.protobuf.FieldMask | 'a.bC,d' | {'paths':['a.b_c','d']}
                    google.protobuf.Any | {'@type':'x/shop.A'} | {'type_url':'x/shop.A','value':''}
                    google.protobuf.Any | {'@type':'x/google.type.Date','day':1} | {'type_url':'x/google.type.Date','value':'GAE='}
                    google.protobuf.Any | {'@type':'x/google.protobuf.Duration','value':'1s'} | {'type_url':'x/google.protobuf.Duration','value':'CAE='}
            """)
    void valuesHaveThePlainJsonForm(String type, String written, String read) {
        String imports = Stream.of(
                        "google/protobuf/timestamp",
                        "google/protobuf/duration",
                        "google/protobuf/wrappers",
                        "google/protobuf/any",
                        "google/protobuf/field_mask",
                        "google/protobuf/struct",
                        "confluent/types/decimal")
                .map(path -> "import '" + path + ".proto';")
                .collect(Collectors.joining());
        ParsedSchema schema =
                proto(PROTO3 + imports + "message A { " + type + " my_field = 1; } enum E { ZERO = 0; ONE = 1; }");
        assertThat(roundTrip(schema, "{'myField':" + written + "}")).isEqualTo("{'my_field':" + read + "}");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            {'lines':{'k':{'sku':1}}} | field 'lines.k.sku': expected a string, found 1
            {'states':['NEW','OLD']} | field 'states[1]': expected one of [NEW, FRESH, LOST], found "OLD"
            {'card':'1','cash':{}} | field 'cash': the oneof 'payment' already has the field 'card'
            {'Line':{}} | field 'Line': Order has no such field
            """)
    void errorsNameTheField(String json, String message) {
        assertThatThrownBy(() -> roundTrip(proto(ORDERS), json))
                .isInstanceOf(InvalidDataException.class)
                .hasMessage(message);
    }

    @Test
    void manyEmptyMessagesDoNotExhaustTheMemory() {
        String fields = IntStream.range(2, 2000)
                .mapToObj(i -> "optional bool f" + i + " = " + i + ";")
                .collect(Collectors.joining());
        ParsedSchema schema = proto(PROTO3 + "message A { repeated A a = 1;" + fields + "}");
        ByteBuffer payload = ByteBuffer.wrap(HexFormat.of().parseHex("0a00".repeat(500_000)));
        assertThatThrownBy(() -> schema.toJson(payload, List.of())).hasMessageContaining("too many values");
        assertThatThrownBy(() -> roundTrip(schema, "{'a':[" + "{},".repeat(10_000) + "{}]}"))
                .hasMessageContaining("too many values");
    }

    @Test
    void hostileDataMeetsALimit() {
        ParsedSchema schema = proto("message A { repeated group G = 1 { optional A a = 2; } optional bytes b = 3; }");
        for (String hex : List.of("1affffffff07", "23".repeat(50_000))) {
            assertThatThrownBy(
                            () -> schema.toJson(ByteBuffer.wrap(HexFormat.of().parseHex(hex)), List.of()))
                    .isInstanceOf(InvalidDataException.class);
        }
        assertThatThrownBy(() ->
                        schema.toJson(ByteBuffer.wrap(HexFormat.of().parseHex("0b0c".repeat(500))), List.of(), 1000))
                .hasMessageContaining("longer than 1000");
        assertThatThrownBy(() -> proto("message A {".repeat(100_000))).isInstanceOf(InvalidSchemaException.class);
    }

    @Test
    void theFeaturesOfAnEditionDecideTheEncoding() {
        for (ParsedSchema schema :
                List.of(proto(EDITION_2023), proto(proto(EDITION_2023).serializedText()))) {
            String json = "{'explicit':0,'implicit':0,'id':'','line':{'gift':true},'sizes':[1,2],'states':{}}";
            assertThat(HexFormat.of().formatHex(schema.fromJson(json.replace('\'', '"'), List.of())))
                    .isEqualTo("0800" + "1a00" + "23080124" + "28012802");
            assertThat(roundTrip(schema, json)).isEqualTo(json);
            assertThatThrownBy(() -> roundTrip(schema, "{}")).hasMessage("field 'id': the required field is missing");
            assertThat(schema.text()).startsWith("edition = \"2023\";").contains("reserved older;", "\"reserved a;\"");
        }
        assertThat(proto(EDITION_2024).text()).contains("local message Order", "export enum State");
        assertThat(proto("edition = '2023'; option features.(pb.java).legacy_closed_enum = true;")
                        .text())
                .contains("[pb.java]", "legacy_closed_enum: true");
        assertThatThrownBy(() -> proto("edition = '2099';")).hasMessageContaining("'2099' is unknown");
    }

    @Test
    void aFileMayMoveToAnEdition() {
        ParsedSchema edition = proto("edition = '2023'; package shop; message A { int32 a = 1; }");
        assertThat(edition.problemsReading(proto(PROTO3 + "message A { int32 a = 1; }"), false))
                .isEmpty();
    }
}
