// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static io.tailrace.schemas.registry.MemoryRegistry.body;
import static io.tailrace.schemas.registry.MemoryRegistry.order;
import static io.tailrace.schemas.registry.MemoryRegistry.quoted;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each request of Confluent's API with its response, or its error code. */
class RegistryApiTest {

    private static final String V1 = order("id int");
    private static final String V2 = order("id int", "count int 0");
    private static final String BREAKING = order("id int", "price long");
    private static final String ADDRESS = "{\"type\":\"record\",\"name\":\"Address\",\"fields\":[]}";
    private static final String TO_ADDRESS = "'references':[{'name':'Address','subject':'address','version':1}]";

    private final MemoryRegistry registry = new MemoryRegistry();

    private static String version(String subject, int version, int id, String schema) {
        return "{\"subject\":\"%s\",\"version\":%d,\"id\":%d,\"schema\":%s}"
                .formatted(subject, version, id, quoted(schema));
    }

    private void twoVersions() {
        assertThat(registry.register("s", V1)).isEqualTo(1);
        assertThat(registry.register("s", V2)).isEqualTo(2);
    }

    @Test
    void answersTheDiscoveryRequestsOfClients() {
        assertThat(registry.send("GET /associations/resources/-/orders?resourceType=topic"))
                .isEqualTo("[]");
        assertThat(registry.send("GET /")).isEqualTo("{}");
        assertThat(registry.send("GET /subjects/")).isEqualTo("[]");
        assertThat(registry.send("GET /contexts")).isEqualTo("[\".\"]");
        assertThat(registry.send("GET /schemas/types")).isEqualTo("[\"JSON\",\"PROTOBUF\",\"AVRO\"]");
        assertThat(registry.send("GET /v1/metadata/id")).contains("\"kafka-cluster\":\"cluster-1\"");
        assertThat(registry.send("GET /dek-registry/v1/keks")).isEqualTo("404");
        assertThat(registry.send("PUT /subjects")).isEqualTo("405");
        assertThat(registry.send("GET /subjects/100%/versions")).isEqualTo("400");
        assertThat(registry.log()).isEmpty();
    }

    @Test
    void equalSchemasShareAnIdInAllSubjects() {
        twoVersions();
        assertThat(registry.register("s", V1.replace(",", " , "), "'unknown':1", "'id':-1"))
                .isEqualTo(1);
        assertThat(registry.log()).hasSize(2);
        assertThat(registry.register("a%2Fb+c", V2)).isEqualTo(2);
        assertThat(registry.send("GET /schemas/ids/2/subjects")).isEqualTo("[\"a/b+c\",\"s\"]");
        assertThat(registry.send("GET /schemas/ids/2/versions"))
                .isEqualTo("[{\"subject\":\"a/b+c\",\"version\":1},{\"subject\":\"s\",\"version\":2}]");
        assertThat(registry.register("s", V2, "'metadata':{'properties':{'owner':'ada'}}"))
                .isEqualTo(3);
        assertThat(registry.register("s", V2, "'metadata':{'tags':null,'properties':{'owner':'ada'}}"))
                .isEqualTo(3);
        assertThat(registry.send("GET /schemas/ids/3")).contains("\"metadata\":{\"properties\":{\"owner\":\"ada\"}}");
    }

    @Test
    void rejectsInvalidRegistrations() {
        assertThat(registry.register("s", "{\"type\":\"recor\"}")).isEqualTo(42201);
        assertThat(registry.register("s", V1, "'schemaType':'XML'")).isEqualTo(42201);
        assertThat(registry.register("s", V1, "'version':2")).isEqualTo(42201);
        assertThat(registry.register("s", V1, "'id':7")).isEqualTo(42205);
        assertThat(registry.register("s%00", V1)).isEqualTo(42208);
        assertThat(registry.register(":.team:", V1)).isEqualTo(42208);
        assertThat(registry.register("s", order("a".repeat(1_000_000) + " int")))
                .isEqualTo(42209);
        assertThat(registry.send("POST /subjects/s/versions", "{}")).isEqualTo("42201");
        assertThat(registry.send("POST /subjects/s/versions", "{\"schema\":")).isEqualTo("400");
        assertThat(registry.log()).isEmpty();
    }

    @Test
    void readsVersionsAndSchemas() {
        twoVersions();
        assertThat(registry.send("GET /subjects/s/versions")).isEqualTo("[1,2]");
        assertThat(registry.send("GET /subjects/s/versions/1")).isEqualTo(version("s", 1, 1, V1));
        assertThat(registry.send("GET /subjects/s/versions/latest")).isEqualTo(version("s", 2, 2, V2));
        assertThat(registry.send("GET /subjects/s/versions/-1/schema")).isEqualTo(V2);
        assertThat(registry.send("POST /subjects/s", body(V1))).isEqualTo(version("s", 1, 1, V1));
        assertThat(registry.send("GET /schemas/ids/1?subject=s")).isEqualTo("{\"schema\":" + quoted(V1) + "}");
        assertThat(registry.send("GET /schemas/ids/1/schema")).isEqualTo(V1);
        assertThat(registry.send("GET /schemas/ids/1?fetchMaxId=True")).endsWith("\"maxId\":2}");
        assertThat(registry.send("GET /schemas?latestOnly=true")).isEqualTo("[" + version("s", 2, 2, V2) + "]");
        assertThat(registry.send("GET /schemas?offset=0&limit=1")).isEqualTo("[" + version("s", 1, 1, V1) + "]");
    }

    @Test
    void reportsMissingSubjectsVersionsAndSchemasByTheirCodes() {
        twoVersions();
        assertThat(registry.send("GET /subjects/t/versions")).isEqualTo("40401");
        assertThat(registry.send("GET /subjects/t/versions/1")).isEqualTo("40401");
        assertThat(registry.send("GET /subjects/s/versions/3")).isEqualTo("40402");
        assertThat(registry.send("GET /subjects/s/versions/0")).isEqualTo("42202");
        assertThat(registry.send("GET /subjects/s/versions/newest")).isEqualTo("42202");
        assertThat(registry.send("POST /subjects/t", body(V1))).isEqualTo("40401");
        assertThat(registry.send("POST /subjects/s", body(BREAKING))).isEqualTo("40403");
        assertThat(registry.send("GET /schemas/ids/3")).isEqualTo("40403");
        assertThat(registry.send("GET /schemas/guids/" + new UUID(1, 2))).isEqualTo("40403");
    }

    @Test
    void onlyNewClientsGetGuids() {
        twoVersions();
        ObjectNode found =
                RegistryJson.parse(registry.respond("GET /subjects/s/versions/1", "", RegistryRights.ALL, true)
                        .body());
        assertThat(found.path("ts").asLong()).isEqualTo(1_000);
        assertThat(found.path("deleted").isBoolean()).isTrue();
        assertThat(registry.send("GET /schemas/guids/" + found.path("guid").asText()))
                .isEqualTo("{\"schema\":" + quoted(V1) + "}");
    }

    @Test
    void normalizesByParameterOrConfiguration() {
        String ab = "{\"type\":\"string\",\"a\":1,\"b\":2}";
        String ba = "{\"type\":\"string\",\"b\":2,\"a\":1}";
        assertThat(registry.register("s", ba)).isEqualTo(1);
        assertThat(registry.send("POST /subjects/s", body(ab))).isEqualTo("40403");
        assertThat(registry.send("POST /subjects/s?normalize=True", body(ab))).contains("\"id\":1");
        assertThat(registry.put("/config", "{'normalize':true}")).isEqualTo("{\"normalize\":true}");
        assertThat(registry.register("s", ab)).isEqualTo(1);
    }

    @Test
    void protobufComesAndGoesAsTextOrDescriptor() {
        String type = "'schemaType':'PROTOBUF'";
        assertThat(registry.register("s", "syntax = \"proto3\"; message Order { Order next = 1; } // new", type))
                .isEqualTo(1);
        assertThat(registry.send("GET /schemas/ids/1")).contains("\"schemaType\":\"PROTOBUF\"", "message Order");
        String descriptor = registry.send("GET /schemas/ids/1/schema?format=serialized");
        assertThat(descriptor).isBase64();
        assertThat(registry.send("POST /subjects/s", body(descriptor, type))).contains("\"id\":1");
        assertThat(registry.register("s", V1)).isEqualTo(40901);
    }

    @Test
    void theLenientPolicyAllowsANewJsonProperty() {
        String type = "'schemaType':'JSON'";
        String wider = "{\"type\":\"object\",\"properties\":{\"id\":{\"type\":\"integer\"}}}";
        assertThat(registry.register("s", "{\"type\": \"object\"}", type)).isEqualTo(1);
        assertThat(registry.register("s", wider, type)).isEqualTo(40901);
        assertThat(registry.put("/config/s", "{'compatibilityPolicy':'LOOSE'}")).isEqualTo("42203");
        registry.put("/config/s", "{'compatibilityPolicy':'LENIENT'}");
        assertThat(registry.register("s", wider, type)).isEqualTo(2);
    }

    @Test
    void anIncompatibleSchemaIsRejectedWithFieldAndVersion() {
        twoVersions();
        RegistryResponse response =
                registry.respond("POST /subjects/s/versions", body(BREAKING), RegistryRights.ALL, false);
        assertThat(response.status()).isEqualTo(409);
        assertThat(response.body()).contains("40901", "price", "version 2", "BACKWARD");
        String check = "POST /compatibility/subjects/";
        assertThat(registry.send(check + "s/versions/1", body(BREAKING))).isEqualTo("{\"is_compatible\":false}");
        assertThat(registry.send(check + "s/versions?verbose=true", body(BREAKING)))
                .contains("false", "price");
        assertThat(registry.send(check + "s/versions/latest?verbose=true", body(V1)))
                .isEqualTo("{\"is_compatible\":true,\"messages\":[]}");
        assertThat(registry.send(check + "new/versions/latest", body(V1))).isEqualTo("{\"is_compatible\":true}");
        assertThat(registry.send(check + "new/versions/1", body(V1))).isEqualTo("40402");
        assertThat(registry.send(check + "s/versions/3", body(V1))).isEqualTo("40402");
        assertThat(registry.send(check + "s/versions/1", body("{"))).isEqualTo("42201");
    }

    /** Version 1 has {@code a}; version 2 has {@code b}; both have no default. */
    @ParameterizedTest
    @CsvSource({
        "NONE, c int, true",
        "BACKWARD, b int, true",
        "BACKWARD, a int, false",
        "BACKWARD_TRANSITIVE, b int, false",
        "BACKWARD_TRANSITIVE, c int 0, true",
        "FORWARD, c int 0, false",
        "FORWARD, b int;c int, true",
        "FORWARD_TRANSITIVE, b int;c int, false",
        "FORWARD_TRANSITIVE, a int;b int, true",
        "FULL, b int;c int, false",
        "FULL, b int;c int 0, true",
        "FULL_TRANSITIVE, b int;c int 0, false",
        "FULL_TRANSITIVE, a int 0;b int 0, true"
    })
    void aLevelChoosesVersionsAndDirections(String level, String fields, boolean isCompatible) {
        registry.put("/config/s", "{'compatibility':'NONE'}");
        registry.register("s", order("a int"));
        registry.register("s", order("b int"));
        registry.put("/config/s", "{'compatibility':'" + level + "'}");
        assertThat(registry.send("POST /compatibility/subjects/s/versions", body(order(fields.split(";", -1)))))
                .isEqualTo("{\"is_compatible\":" + isCompatible + "}");
    }

    @Test
    void aSubjectInheritsItsConfiguration() {
        assertThat(registry.send("GET /config")).isEqualTo("{\"compatibilityLevel\":\"BACKWARD\"}");
        assertThat(registry.send("GET /config/s")).isEqualTo("40408");
        assertThat(registry.put("/config", "{'compatibility':'full'}")).isEqualTo("{\"compatibility\":\"FULL\"}");
        assertThat(registry.send("GET /config/s?defaultToGlobal=true")).isEqualTo("{\"compatibilityLevel\":\"FULL\"}");
        assertThat(registry.put("/config/s", "{'compatibility':'SIDEWAYS'}")).isEqualTo("42203");
        assertThat(registry.put("/config/s", "{}")).isEqualTo("{}");
        registry.put("/config/s", "{'compatibility':'NONE'}");
        registry.put("/config/s", "{'normalize':true}");
        assertThat(registry.send("GET /config/s")).isEqualTo("{\"compatibilityLevel\":\"NONE\",\"normalize\":true}");
        assertThat(registry.send("DELETE /config/s")).contains("NONE");
        assertThat(registry.send("DELETE /config/s")).isEqualTo("40401");
        assertThat(registry.send("DELETE /config")).contains("FULL");
        assertThat(registry.send("GET /config")).contains("BACKWARD");
    }

    @Test
    void aSubjectIsDeletedInTwoSteps() {
        twoVersions();
        registry.put("/config/s", "{'compatibility':'FULL'}");
        assertThat(registry.send("DELETE /subjects/t")).isEqualTo("40401");
        assertThat(registry.send("DELETE /subjects/s?permanent=true")).isEqualTo("40405");
        assertThat(registry.send("DELETE /subjects/s")).isEqualTo("[1,2]");
        assertThat(registry.send("DELETE /subjects/s")).isEqualTo("40404");
        assertThat(registry.send("GET /config/s")).contains("FULL");
        assertThat(registry.send("GET /subjects")).isEqualTo("[]");
        assertThat(registry.send("GET /subjects?deleted=true")).isEqualTo("[\"s\"]");
        assertThat(registry.send("GET /subjects/s/versions/1")).isEqualTo("40401");
        assertThat(registry.send("GET /subjects/s/versions/1?deleted=true")).isEqualTo(version("s", 1, 1, V1));
        assertThat(registry.send("POST /subjects/s?deleted=true", body(V1))).isEqualTo(version("s", 1, 1, V1));
        assertThat(registry.send("GET /schemas/ids/2/schema")).isEqualTo(V2);
        assertThat(registry.register("s", V1)).isEqualTo(1);
        assertThat(registry.send("GET /subjects/s/versions")).isEqualTo("[3]");
        assertThat(registry.send("DELETE /subjects/s")).isEqualTo("[3]");
        assertThat(registry.send("DELETE /subjects/s?permanent=true")).isEqualTo("[1,2,3]");
        assertThat(registry.send("GET /config/s")).isEqualTo("40408");
        assertThat(registry.send("GET /schemas/ids/2")).isEqualTo("40403");
        assertThat(registry.register("s", V2)).isEqualTo(3);
        assertThat(registry.send("GET /subjects/s/versions")).isEqualTo("[1]");
    }

    @Test
    void aVersionIsDeletedInTwoSteps() {
        twoVersions();
        assertThat(registry.send("DELETE /subjects/s/versions/3")).isEqualTo("40402");
        assertThat(registry.send("DELETE /subjects/s/versions/2?permanent=true"))
                .isEqualTo("40407");
        assertThat(registry.send("DELETE /subjects/s/versions/latest")).isEqualTo("2");
        assertThat(registry.send("DELETE /subjects/s/versions/2")).isEqualTo("40406");
        assertThat(registry.send("GET /subjects/s/versions/2")).isEqualTo("40402");
        assertThat(registry.send("GET /subjects/s/versions?deletedOnly=true")).isEqualTo("[2]");
        assertThat(registry.send("DELETE /subjects/s/versions/2?permanent=true"))
                .isEqualTo("2");
        assertThat(registry.send("GET /subjects/s/versions?deleted=true")).isEqualTo("[1]");
    }

    @Test
    void referencesAreResolvedAndProtected() {
        String order = order("to Address");
        assertThat(registry.register("s", order, TO_ADDRESS)).isEqualTo(42201);
        registry.register("address", ADDRESS);
        assertThat(registry.register("s", order, TO_ADDRESS.replace(":1", ":-1")))
                .isEqualTo(2);
        assertThat(registry.send("GET /schemas/ids/2")).contains(TO_ADDRESS.replace('\'', '"'));
        assertThat(registry.send("GET /subjects/address/versions/1/referencedby"))
                .isEqualTo("[2]");
        assertThat(registry.send("POST /subjects/s", body(order.replace("\"Address\"", ADDRESS))))
                .contains("\"id\":2");
        assertThat(registry.send("GET /schemas/ids/2/schema?format=resolved")).contains("\"name\":\"Address\"");
        assertThat(registry.send("DELETE /subjects/address")).isEqualTo("42206");
        assertThat(registry.send("DELETE /subjects/address/versions/1")).isEqualTo("42206");
        registry.send("DELETE /subjects/s");
        assertThat(registry.send("DELETE /subjects/address")).isEqualTo("[1]");
        assertThat(registry.register("t", order, TO_ADDRESS)).isEqualTo(42201);
        assertThat(registry.send("DELETE /subjects/address?permanent=true")).isEqualTo("42206");
    }

    @Test
    void eachContextHasItsOwnIds() {
        twoVersions();
        assertThat(registry.register(":.team:address", ADDRESS)).isEqualTo(1);
        assertThat(registry.send("POST /contexts/.team/subjects/t/versions", body(order("to Address"), TO_ADDRESS)))
                .isEqualTo("{\"id\":2}");
        assertThat(registry.register(":.team:u", V1)).isEqualTo(3);
        assertThat(registry.register(":.:s", V1)).isEqualTo(1);
        assertThat(registry.send("GET /contexts")).isEqualTo("[\".\",\".team\"]");
        assertThat(registry.send("GET /subjects")).isEqualTo("[\":.team:address\",\":.team:t\",\":.team:u\",\"s\"]");
        assertThat(registry.send("GET /subjects?subjectPrefix=")).isEqualTo("[\"s\"]");
        assertThat(registry.send("GET /contexts/.team/subjects?subjectPrefix=a"))
                .isEqualTo("[\":.team:address\"]");
        assertThat(registry.send("GET /schemas/ids/1/schema")).isEqualTo(V1);
        assertThat(registry.send("GET /schemas/ids/1/schema?subject=address")).isEqualTo(ADDRESS);
        assertThat(registry.send("GET /contexts/.team/schemas/ids/1/schema")).isEqualTo(ADDRESS);
        assertThat(registry.send("GET /schemas/ids/3/schema?subject=u")).isEqualTo(V1);
        assertThat(registry.send("GET /schemas/ids/1?subject=:.other:s")).isEqualTo("40403");
        registry.put("/contexts/.team/config", "{'compatibility':'NONE'}");
        assertThat(registry.register(":.team:u", BREAKING)).isEqualTo(4);
        assertThat(registry.register("s", BREAKING)).isEqualTo(40901);
    }

    @Test
    void readOnlyModeRejectsChanges() {
        twoVersions();
        assertThat(registry.send("GET /mode")).isEqualTo("{\"mode\":\"READWRITE\"}");
        assertThat(registry.send("GET /mode/s")).isEqualTo("40409");
        assertThat(registry.put("/mode", "{'mode':'ASLEEP'}")).isEqualTo("42204");
        assertThat(registry.put("/mode", "{'mode':'READONLY'}")).isEqualTo("{\"mode\":\"READONLY\"}");
        assertThat(registry.register("s", V1)).isEqualTo(1);
        assertThat(registry.register("t", V1)).isEqualTo(42205);
        assertThat(registry.send("DELETE /subjects/s")).isEqualTo("42205");
        assertThat(registry.put("/config/s", "{'compatibility':'NONE'}")).isEqualTo("42205");
        registry.put("/mode/t", "{'mode':'READWRITE'}");
        assertThat(registry.register("t", V1)).isEqualTo(1);
        registry.put("/mode", "{'mode':'READONLY_OVERRIDE'}");
        assertThat(registry.register("t", V2)).isEqualTo(42205);
        assertThat(registry.send("DELETE /mode")).contains("READONLY_OVERRIDE");
        assertThat(registry.register("t", V2)).isEqualTo(2);
    }

    @Test
    void importModeTakesIdsAndVersionsUnchecked() {
        twoVersions();
        assertThat(registry.put("/mode", "{'mode':'IMPORT'}")).isEqualTo("42205");
        assertThat(registry.put("/mode/t", "{'mode':'IMPORT'}")).isEqualTo("{\"mode\":\"IMPORT\"}");
        assertThat(registry.put("/mode?force=true", "{'mode':'IMPORT'}")).isEqualTo("{\"mode\":\"IMPORT\"}");
        assertThat(registry.register("s", BREAKING)).isEqualTo(42205);
        assertThat(registry.register("s", BREAKING, "'id':2")).isEqualTo(42205);
        assertThat(registry.register("s", BREAKING, "'id':100", "'version':2")).isEqualTo(42205);
        assertThat(registry.register("s", BREAKING, "'id':100", "'version':7")).isEqualTo(100);
        assertThat(registry.send("GET /subjects/s/versions")).isEqualTo("[1,2,7]");
        registry.send("DELETE /mode");
        assertThat(registry.register("u", ADDRESS)).isEqualTo(101);
    }

    @Test
    void aFullRegistryRejectsAdditionsUntilSubjectsAreDeleted() {
        MemoryRegistry small = new MemoryRegistry(1_200);
        assertThat(small.register("s", order("a".repeat(400) + " int"))).isEqualTo(1);
        assertThat(small.register("t", V1)).isEqualTo(42205);
        small.send("DELETE /subjects/s");
        small.send("DELETE /subjects/s?permanent=true");
        assertThat(small.state().sizeBytes()).isZero();
        assertThat(small.register("t", V1)).isEqualTo(2);
    }

    @Test
    void aLongListAsksForPaging() {
        String large = order("a".repeat(900_000) + " int");
        IntStream.range(0, 5).forEach(i -> registry.register("s" + i, large));
        assertThat(registry.send("GET /schemas?subjectPrefix=s&limit=0").length())
                .isGreaterThan(4_500_000);
        IntStream.range(5, 7).forEach(i -> registry.register("s" + i, large));
        assertThat(registry.send("GET /schemas")).isEqualTo("42209");
        assertThat(registry.send("GET /schemas?offset=4&limit=2")).startsWith("[{\"subject\":\"s4\"");
    }
}
