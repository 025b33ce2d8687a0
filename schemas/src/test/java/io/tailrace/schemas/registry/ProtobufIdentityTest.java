// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static io.tailrace.schemas.registry.MemoryRegistry.body;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import io.tailrace.schemas.SchemaParser;
import io.tailrace.schemas.SchemaType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which Protobuf schemas share an id, and which message an index selects. */
final class ProtobufIdentityTest {

    private static final String TYPE = "'schemaType':'PROTOBUF'";
    private static final String PROTO3 = "syntax = \"proto3\"; ";
    private static final String NESTED = "message Paid { string order = 1; } message Refunded { string reason = 1; } }";
    private static final String FILE = PROTO3 + "message Events { map<string, string> labels = 1; " + NESTED;

    /** As Java's serializer sends the compiled file. */
    private static final String COMPILED = PROTO3 + "message Events { repeated .Events.LabelsEntry labels = 1;"
            + " message LabelsEntry { option map_entry = true; string key = 1; string value = 2; } " + NESTED;

    private static final String DESCRIPTOR = descriptor(COMPILED);

    private final MemoryRegistry registry = new MemoryRegistry();

    private static String descriptor(String text) {
        return SchemaParser.parse(SchemaType.PROTOBUF, text).serializedText();
    }

    private String send(String path, String schema) {
        String response = registry.send("POST /subjects/" + path, body(schema, TYPE));
        return response.startsWith("{")
                ? RegistryJson.parse(response).path("id").asText()
                : response;
    }

    private List<String> nestedTypes(String base64) throws IOException {
        return FileDescriptorProto.parseFrom(Base64.getDecoder().decode(base64))
                .getMessageType(0)
                .getNestedTypeList()
                .stream()
                .map(DescriptorProto::getName)
                .toList();
    }

    /** Checks the gateway, the blocks of the text that Java counts, and the descriptor that Python reads. */
    private void assertAllReadersFindPaidAt(int id, int position) throws IOException {
        assertThat(registry.parsed(id).recordName(List.of(0, position))).isEqualTo("Events.Paid");
        assertThat(registry.parsed(id).messageIndex("Paid")).containsExactly(0, position);
        assertThat(registry.send("GET /schemas/ids/" + id + "/schema")
                        .lines()
                        .filter(line -> line.startsWith("  message"))
                        .toList()
                        .get(position))
                .contains("Paid");
        assertThat(nestedTypes(registry.send("GET /schemas/ids/" + id + "/schema?format=serialized"))
                        .get(position))
                .isEqualTo("Paid");
    }

    @Test
    void aFileAndItsDescriptorDifferIfTheirIndexesDo() throws IOException {
        assertThat(send("s/versions", DESCRIPTOR)).isEqualTo("1");
        assertThat(send("s/versions", COMPILED)).isEqualTo("1");
        assertThat(send("s/versions?normalize=true", DESCRIPTOR)).isEqualTo("1");
        assertThat(send("s", FILE)).isEqualTo("40403");
        assertThat(send("s/versions", FILE)).isEqualTo("2");
        assertThat(send("s/versions?normalize=true", registry.send("GET /schemas/ids/1/schema")))
                .isEqualTo("2");
        assertAllReadersFindPaidAt(1, 1);
        assertAllReadersFindPaidAt(2, 0);
    }

    @Test
    void normalizationBySettingKeepsTheIndexesOfTheClient() throws IOException {
        registry.put("/config", "{'normalize':true}");
        assertThat(send("s/versions", COMPILED)).isEqualTo("1");
        assertAllReadersFindPaidAt(1, 1);
    }

    @Test
    void onlyANormalizingLookupFindsTheFileOfADescriptorWithOtherIndexes() {
        send("s/versions", FILE);
        assertThat(send("s", DESCRIPTOR)).isEqualTo("40403");
        assertThat(send("s?normalize=true", DESCRIPTOR)).isEqualTo("1");
    }

    @Test
    void javaScriptDoesNotCountMapEntries() throws IOException {
        send("s/versions", DESCRIPTOR);
        registry.compactAndRestart();
        registry.setClient("javascript/1.10.1");
        assertThat(nestedTypes(registry.send("GET /schemas/ids/1/schema?format=serialized")))
                .containsExactly("LabelsEntry_Index_", "LabelsEntry", "Paid", "Refunded");
        assertThat(send("s/versions", DESCRIPTOR)).isEqualTo("2");
        assertAllReadersFindPaidAt(2, 0);

        registry.copy("moved", 1, 9, COMPILED, TYPE);
        assertThat(send("moved/versions", DESCRIPTOR)).isEqualTo("9");
        assertThat(nestedTypes(registry.send("GET /schemas/ids/9/schema?format=serialized")))
                .containsExactly("LabelsEntry", "Paid", "Refunded");
    }

    @Test
    void aGroupOfADescriptorKeepsItsIndex() throws IOException {
        FileDescriptorProto.Builder file = FileDescriptorProto.parseFrom(Base64.getDecoder()
                        .decode(descriptor(
                                "message Events { optional group G = 1 { optional int32 a = 2; } message Paid {} }")))
                .toBuilder();
        List<DescriptorProto> inSourceOrder =
                file.getMessageType(0).getNestedTypeList().reversed();
        file.getMessageTypeBuilder(0).clearNestedType().addAllNestedType(inSourceOrder);
        send("s/versions", Base64.getEncoder().encodeToString(file.build().toByteArray()));
        assertAllReadersFindPaidAt(1, 1);
        assertThat(registry.parsed(1).fromJson("{\"g\":{\"a\":1}}", List.of()))
                .asHexString()
                .isEqualTo("0B10010C");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    string id = 1; oneof pay { string card = 2; } int64 cents = 3; | string id = 1; int64 cents = 3; oneof pay { string card = 2; } | false
                    message N {} map<string, int32> m = 1; | map<string, int32> m = 1; message N {} | false
                    int32 b = 2; int32 a = 1; | int32 a = 1; int32 b = 2; | true
                    enum E { Z = 0; B = 2; A = 1; } | enum E { Z = 0; A = 1; B = 2; } | true
                    oneof p { int32 b = 2; } oneof o { int32 a = 1; } | oneof o { int32 a = 1; } oneof p { int32 b = 2; } | true
                    reserved 5, 3; | reserved 3; reserved 5; | true
                    """)
    void theOrderOfAFileDoesNotMatter(String source, String printed, boolean needsNormalize) {
        String file = PROTO3 + "message Order { " + source + " }";
        String other = PROTO3 + "message Order { " + printed + " }";
        assertThat(send("s/versions", file)).isEqualTo("1");
        assertThat(send("s", other)).isEqualTo(needsNormalize ? "40403" : "1");
        assertThat(send("s?normalize=true", other)).isEqualTo("1");

        registry.copy("moved", 1, 9, other, TYPE);
        assertThat(send("moved?normalize=" + needsNormalize, file)).isEqualTo("9");
        assertThat(send("moved", descriptor(file))).isEqualTo("9");
    }

    @Test
    void aClientThatRegistersADescriptorCachesADescriptor() {
        String response = registry.respond(
                        "POST /subjects/s/versions", body(DESCRIPTOR, TYPE), RegistryRights.ALL, true)
                .body();
        assertThat(RegistryJson.parse(response).path("schema").asText()).isEqualTo(DESCRIPTOR);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "import 'validate/validate.proto'; message A { string a = 1 [(validate.rules).string.min_len = 1]; }",
                "message A { google.protobuf.Timestamp a = 1; }",
                "import 'address.proto'; message A { City a = 1; }",
                "enum E { ONE = 1; } message A { E a = 1; }",
                "message A { reserved 1; int32 a = 1; }"
            })
    void acceptsTheSchemasThatConfluentAccepts(String source) {
        String toCity = "'references':[{'name':'city.proto','subject':'city','version':1}]";
        String toAddress = toCity.replace("city", "address");
        registry.register("city", PROTO3 + "message City {}", TYPE);
        registry.register("address", PROTO3 + "import 'city.proto'; message Address { City city = 1; }", TYPE, toCity);
        registry.copy("moved", 1, 9, PROTO3 + source, TYPE, toAddress);
        assertThat(registry.send("GET /schemas/ids/9/schema?format=serialized"))
                .isBase64()
                .hasSizeGreaterThan(20);
        assertThat(registry.register("moved", PROTO3 + source, TYPE, toAddress)).isEqualTo(9);
        assertThat(registry.register("moved", PROTO3 + source + " message B {}", TYPE, toAddress))
                .isEqualTo(10);
        assertThat(registry.parsed(10).toJson(ByteBuffer.allocate(0), List.of()))
                .startsWith("{");

        registry.put("/config", "{'validateNewSchemas':true}");
        assertThat(registry.register("strict", PROTO3 + source, TYPE, toAddress))
                .isEqualTo(42201);
    }

    @Test
    void aTypeOfAMissingImportIsAnError() {
        assertThat(registry.respond(
                                "POST /subjects/s/versions",
                                body(PROTO3 + "import 'b.proto'; message A { B b = 1; }", TYPE),
                                RegistryRights.ALL,
                                false)
                        .body())
                .contains("42201", "A.b", "'b.proto' is not among the schema's references");
    }

    @Test
    void theGuidIsTheHashOfConfluentsText() throws NoSuchAlgorithmException {
        String printed = "syntax = \"proto3\";\n\nmessage M {\n  I i = 1;\n\n  message I {}\n}\n";
        String unusual = printed.replace("I i = 1;", "reserved 2, 3;");
        registry.register("s", PROTO3 + "message M { I i = 1; message I {} }", TYPE);
        registry.put("/mode/t", "{'mode':'IMPORT'}");
        registry.register("t", unusual, TYPE, "'id':7");
        for (String text : List.of(printed, unusual)) {
            UUID guid = SchemaGuids.of(MessageDigest.getInstance("MD5").digest(text.getBytes(UTF_8)));
            assertThat(RegistryJson.parse(registry.send("GET /schemas/guids/" + guid))
                            .path("schema")
                            .asText())
                    .isEqualTo(text);
        }
    }
}
