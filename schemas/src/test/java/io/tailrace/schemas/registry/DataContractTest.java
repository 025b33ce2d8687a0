// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static io.tailrace.schemas.registry.MemoryRegistry.body;
import static io.tailrace.schemas.registry.MemoryRegistry.json;
import static io.tailrace.schemas.registry.MemoryRegistry.order;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Metadata, rules, and the settings of {@code /config}. */
final class DataContractTest {

    private static final String V1 = order("id int");
    private static final String V2 = order("id int", "count int 0");
    private static final String BREAKING = order("id string");
    private static final String RULES = "'ruleSet':{'domainRules':[{'name':'hide','tags':['PII'],'type':'ENCRYPT'}]}";

    private final MemoryRegistry registry = new MemoryRegistry();

    private static String with(String properties) {
        return "'metadata':{'properties':{" + properties + "}}";
    }

    private JsonNode latest() {
        return RegistryJson.parse(registry.send("GET /subjects/s/versions/latest"));
    }

    @Test
    void aNewVersionInheritsOmittedRulesAndMetadata() {
        registry.register("s", V1, RULES, with("'owner':'ada'"));
        assertThat(registry.register("s", V2)).isEqualTo(2);
        assertThat(registry.register("s", V2)).isEqualTo(2);
        assertThat(latest().get("ruleSet")).isEqualTo(json("{" + RULES + "}").get("ruleSet"));
        assertThat(latest().at("/metadata/properties/owner").asText()).isEqualTo("ada");

        assertThat(registry.register("s", V2, "'ruleSet':{}")).isEqualTo(3);
        assertThat(latest().has("ruleSet")).isFalse();
        assertThat(latest().has("metadata")).isTrue();
    }

    @Test
    void aBodyWithOnlyMetadataAddsAVersion() {
        String body = json("{" + with("'a':'1','b':'2'") + "}").toString();
        assertThat(registry.send("POST /subjects/s/versions", body)).isEqualTo("42201");
        registry.register("s", V1, RULES);
        assertThat(registry.send("POST /subjects/s/versions", body)).isEqualTo("{\"id\":2}");
        assertThat(latest().get("schema").asText()).isEqualTo(V1);
        assertThat(latest().has("ruleSet")).isTrue();

        registry.register("s", V2, with("'a':'1','b':'3'"));
        assertThat(registry.send("GET /subjects/s/metadata?key=a&value=1")).contains("\"version\":3");
        assertThat(registry.send("GET /subjects/s/metadata?key=a&value=1&key=b&value=2"))
                .contains("\"version\":2");
        assertThat(registry.send("GET /subjects/s/metadata?key=a&value=2")).isEqualTo("40403");
    }

    @Test
    void theVersionMinusOneRollsBack() {
        registry.register("s", V1);
        registry.register("s", V2);
        assertThat(registry.register("s", V1, "'version':-1")).isEqualTo(3);
        assertThat(registry.register("s", V1, "'version':-1")).isEqualTo(3);
        assertThat(latest().get("schema").asText()).isEqualTo(V1);
        assertThat(latest().at("/metadata/properties/confluent:version").asText())
                .isEqualTo("3");
        registry.register("s", order("id long"));
        assertThat(latest().at("/metadata/properties/confluent:version").asText())
                .isEqualTo("4");
    }

    @Test
    void defaultsAndOverridesApplyToNewVersions() {
        registry.register("s", V1);
        registry.put(
                "/config",
                "{'defaultMetadata':{'properties':{'a':'default','b':'default'}},'overrideMetadata':{'properties':{'c':'override'}},"
                        + RULES.replace("ruleSet", "defaultRuleSet") + "}");
        assertThat(registry.register("s", V1)).isEqualTo(2);
        assertThat(registry.register("s", V1)).isEqualTo(2);
        assertThat(registry.register("s", V2, with("'b':'own','c':'own'"), RULES.replace("hide", "own")))
                .isEqualTo(3);
        assertThat(latest().at("/metadata/properties")).isEqualTo(json("{'a':'default','b':'own','c':'override'}"));
        assertThat(latest().get("ruleSet").findValuesAsText("name")).containsExactly("hide", "own");
        assertThat(registry.send("POST /subjects/s", body(V2, with("'b':'own','c':'own'"))))
                .contains("\"id\":3");

        registry.put("/config", "{'defaultMetadata':{},'overrideMetadata':{},'defaultRuleSet':{}}");
        assertThat(registry.send("GET /config")).isEqualTo("{\"compatibilityLevel\":\"BACKWARD\"}");
    }

    @Test
    void onlyVersionsOfOneGroupAreCompared() {
        registry.put("/config/s", "{'compatibility':'FULL','compatibilityGroup':'major'}");
        assertThat(registry.send("GET /config/s")).contains("\"compatibilityGroup\":\"major\"");
        registry.register("s", V1, with("'major':'1'"));
        assertThat(registry.register("s", BREAKING)).isEqualTo(40901);
        assertThat(registry.register("s", BREAKING, with("'major':'2'"))).isEqualTo(2);
        assertThat(registry.register("s", V2, with("'major':'1'"))).isEqualTo(3);
    }

    @Test
    void reservedFieldsStayReserved() {
        registry.put("/config/s", "{'validateFields':true}");
        registry.register("s", V1, with("'confluent:reserved':'count, old'"));
        assertThat(registry.register("s", V2)).isEqualTo(40901);
        assertThat(registry.register("s", V1, with("'confluent:reserved':'old'")))
                .isEqualTo(40901);
        assertThat(registry.register("s", order("id long"))).isEqualTo(2);
    }

    @Test
    void anAliasStandsForItsSubject() {
        registry.register("s", V1);
        registry.put("/config/:.team:short", "{'alias':':.:s'}");
        registry.put("/config/short", "{'alias':'s'}");
        registry.compactAndRestart();
        assertThat(registry.register("short", V2)).isEqualTo(2);
        assertThat(registry.send("GET /contexts/.team/subjects/short/versions")).isEqualTo("[1,2]");
        assertThat(registry.send("POST /compatibility/subjects/short/versions", body(BREAKING)))
                .contains("false");
        assertThat(registry.send("GET /config/short")).isEqualTo("{\"alias\":\"s\"}");
        registry.put("/config/short", "{'alias':''}");
        assertThat(registry.send("GET /subjects/short/versions")).isEqualTo("40401");
    }

    @Test
    void aSchemaKnowsItsSubjectsThroughDeletionsAndARestart() {
        int id = registry.register("a", V1);
        registry.register("b", V1);
        registry.register("c", V2);
        assertThat(registry.send("GET /schemas/ids/" + id + "/subjects")).isEqualTo("[\"a\",\"b\"]");

        registry.send("DELETE /subjects/a");
        registry.send("DELETE /subjects/a?permanent=true");
        assertThat(registry.send("GET /schemas/ids/" + id + "/subjects?deleted=true"))
                .isEqualTo("[\"b\"]");
        registry.compactAndRestart();
        assertThat(registry.send("GET /schemas/ids/" + id + "/subjects")).isEqualTo("[\"b\"]");
    }

    @Test
    void anAliasGrantsNoRights() {
        RegistryRights onlyMine = new RegistryRights() {
            @Override
            public boolean sees(String topic) {
                return topic.equals("mine");
            }

            @Override
            public boolean may(Operation operation, String topic) {
                return sees(topic);
            }

            @Override
            public boolean mayConfigureCluster() {
                return false;
            }
        };
        registry.register("s", V1);
        assertThat(registry.respond("PUT /config/mine", "{\"alias\":\"s\"}", onlyMine, false)
                        .status())
                .isEqualTo(403);
        registry.put("/config/mine", "{'alias':'s'}");
        assertThat(registry.respond("GET /subjects/mine/versions/1", "", onlyMine, false)
                        .status())
                .isEqualTo(403);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'validateRules':true",
                "'compatability':'NONE'",
                "'normalize':'yes'",
                "'defaultRuleSet':[1]",
                "'alias':'s'"
            })
    void aSettingThatCannotApplyIsRejected(String setting) {
        assertThat(registry.put("/config", "{'compatibility':'FULL'," + setting + "}"))
                .isEqualTo("42203");
        assertThat(registry.log()).isEmpty();
        assertThat(registry.put("/config", "{'compatibility':'FULL','validateRules':false,'other':null}"))
                .contains("FULL");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'type':'record','name':'R','fields':[{'name':'a','type':'string','default':null}]}",
                "{'type':'record','name':'R','namespace':'db-1.shop','fields':[{'name':'a-b','type':'int'}]}"
            })
    void stricterChecksAreASetting(String avro) {
        assertThat(registry.register("s", avro.replace('\'', '"'))).isEqualTo(1);
        assertThat(registry.register(
                        "s",
                        avro.replace("}]", "},{'name':'n','type':'int','default':0}]")
                                .replace('\'', '"')))
                .isEqualTo(2);
        registry.put("/config/t", "{'validateNewSchemas':true}");
        assertThat(registry.register("t", avro.replace('\'', '"'))).isEqualTo(42201);
    }

    @Test
    void jsonSchemasHaveSettingsForValidationAndProofs() {
        String type = "'schemaType':'JSON'";
        assertThat(registry.register("t", "{\"required\":true}", type)).isEqualTo(42201);
        registry.put("/config/t", "{'validateNewSchemas':false}");
        assertThat(registry.register("t", "{\"required\":true}", type)).isEqualTo(1);

        String overlapping = "{\"oneOf\":[{\"type\":\"integer\"},{\"type\":\"number\"}]}";
        registry.register("s", "{\"type\":\"integer\"}", type);
        registry.put("/config/s", "{'proveCompatibility':true}");
        assertThat(registry.register("s", overlapping, type)).isEqualTo(40901);
        registry.put("/config/s", "{'proveCompatibility':false}");
        assertThat(registry.register("s", overlapping, type)).isEqualTo(3);
    }

    @Test
    void theGuidHashesTheKeysAndValuesOfMetadataAndRules() throws NoSuchAlgorithmException {
        String hashed = V1 + "\1" + "ownerada" + "\1" + "hideTRANSFORMWRITEREADENCRYPTPII";
        UUID guid = SchemaGuids.of(MessageDigest.getInstance("MD5").digest(hashed.getBytes(UTF_8)));
        registry.register("s", V1, with("'owner':'ada'"), RULES);
        registry.copy(":.moved:s", 1, 9, V1, with("'owner':'ada'"), RULES);
        assertThat(registry.state().byId("", 1).orElseThrow().guid()).isEqualTo(guid);
        assertThat(registry.send("GET /schemas/guids/" + guid + "/ids"))
                .isEqualTo("[{\"context\":\".\",\"id\":1},{\"context\":\".moved\",\"id\":9}]");
        assertThat(registry.send("GET /v1/metadata/version")).contains("\"version\":\"8.1");
    }
}
