// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static io.tailrace.schemas.registry.MemoryRegistry.body;
import static io.tailrace.schemas.registry.MemoryRegistry.order;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The topic {@code _schemas}: its bytes, records of other registries, and compaction. */
class RecordReplayTest {

    private final MemoryRegistry registry = new MemoryRegistry();

    private static RegistryRecord record(String key, String value) {
        return new RegistryRecord(key.replace('\'', '"'), value == null ? null : value.replace('\'', '"'));
    }

    @Test
    void writesConfluentsKeys() {
        registry.register("s", "\"int\"");
        registry.put("/config", "{'compatibility':'FULL'}");
        registry.put("/mode/s", "{'mode':'READWRITE'}");
        registry.send("DELETE /subjects/s");
        registry.send("DELETE /subjects/s?permanent=true");
        assertThat(registry.log())
                .containsExactly(
                        record(
                                "{'keytype':'SCHEMA','subject':'s','version':1,'magic':1}",
                                "{'subject':'s','version':1,'id':1,'schema':'\\'int\\'','deleted':false}"),
                        record("{'keytype':'CONFIG','magic':0}", "{'compatibilityLevel':'FULL'}"),
                        record("{'keytype':'MODE','subject':'s','magic':0}", "{'subject':'s','mode':'READWRITE'}"),
                        record("{'keytype':'DELETE_SUBJECT','subject':'s','magic':0}", "{'subject':'s','version':1}"),
                        record("{'keytype':'NOOP','magic':0}", "{'highestIds':{'.':1}}"),
                        record("{'keytype':'SCHEMA','subject':'s','version':1,'magic':1}", null),
                        record("{'keytype':'DELETE_SUBJECT','subject':'s','magic':0}", null),
                        record("{'keytype':'MODE','subject':'s','magic':0}", null));
    }

    @Test
    void aSchemaUnderAnOldKeyStaysDeleted() {
        registry.append(record(
                "{'subject':'s','version':1,'magic':0,'keytype':'SCHEMA'}",
                "{'subject':'s','version':1,'id':41,'schema':'{ \\'type\\': \\'int\\' }'}"));
        registry.append(record("{'subject':null,'magic':0,'keytype':'CONFIG'}", "{'compatibilityLevel':'NONE'}"));
        registry.append(record("{'keytype':'NOOP','magic':0}", null));
        registry.append(record("{'keytype':'ASSOC','magic':0}", "{}"));
        assertThat(registry.register("s", "\"int\"")).isEqualTo(41);
        assertThat(registry.send("DELETE /config")).contains("NONE");
        registry.send("DELETE /subjects/s/versions/1");
        registry.send("DELETE /subjects/s/versions/1?permanent=true");
        registry.compactAndRestart();
        assertThat(registry.send("GET /subjects?deleted=true")).isEqualTo("[]");
        assertThat(registry.send("GET /config")).contains("BACKWARD");
        assertThat(registry.register("s", "\"int\"")).isEqualTo(42);
    }

    @Test
    void loadsSchemasThatAreInvalidTodayAndKeepsTheirGuids() {
        String invalid = order("a-b int null");
        registry.append(new RegistryRecord(
                new RecordKey(RecordKey.Type.SCHEMA, "s", 3).text(),
                body(invalid, "'id':9", "'md5':'AAAAAAAAAAEAAAAAAAAAAg=='")));
        assertThat(registry.register("s", invalid)).isEqualTo(9);
        registry.put("/config/t", "{'validateNewSchemas':true}");
        assertThat(registry.register("t", invalid)).isEqualTo(42201);
        registry.send("DELETE /subjects/s/versions/3");
        registry.compactAndRestart();
        assertThat(registry.send("GET /subjects/s/versions?deletedOnly=true")).isEqualTo("[3]");
        assertThat(registry.state().byGuid(new UUID(1, 2)))
                .extracting(StoredSchema::id)
                .containsExactly(9);
    }

    @Test
    void clearingASubjectRemovesItsDeletedVersions() {
        registry.register("s", "\"int\"");
        registry.register("s", "\"long\"");
        registry.send("DELETE /subjects/s/versions/1");
        registry.append(record("{'keytype':'CLEAR_SUBJECT','subject':'s','magic':0}", "{'subject':'s'}"));
        assertThat(registry.send("GET /subjects/s/versions?deleted=true")).isEqualTo("[2]");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void compactionChangesNoResponseAndNoIdGetsASecondSchema(long seed) {
        Random random = new Random(seed);
        Map<String, String> schemas = new HashMap<>();
        registry.put("/config/:.__GLOBAL:", "{'compatibility':'NONE'}");
        for (int step = 0; step < 400; step++) {
            String context = random.nextBoolean() ? "" : ":.team:";
            String subject = context + "s" + random.nextInt(2);
            String deletion = "DELETE /subjects/" + subject;
            String permanent = "?permanent=" + random.nextBoolean();
            switch (random.nextInt(6)) {
                case 0, 1 -> {
                    String schema = order("f" + random.nextInt(12) + " int");
                    String id = context + registry.register(subject, schema);
                    assertThat(schemas.computeIfAbsent(id, any -> schema))
                            .as("id %s", id)
                            .isEqualTo(schema);
                }
                case 2 -> registry.send(deletion + permanent);
                case 3, 4 -> registry.send(deletion + "/versions/" + (1 + random.nextInt(3)) + permanent);
                default -> {
                    List<String> before = lists();
                    registry.compactAndRestart();
                    assertThat(lists()).isEqualTo(before);
                }
            }
        }
        assertThat(schemas).hasSizeGreaterThan(24);
    }

    private List<String> lists() {
        return List.of(registry.send("GET /schemas"), registry.send("GET /schemas?deleted=true"));
    }

    @Test
    void damagedRecordsAndBodiesFailOnlyAsRejections() {
        registry.register("a", order("x int"));
        registry.register(
                "b", "\"Order\"", "'references':[{'name':'Order','subject':'a','version':1}]", "'metadata':{'a':[1]}");
        registry.put("/config/a", "{'compatibility':'FULL'}");
        registry.put("/mode/a", "{'mode':'READWRITE'}");
        List<RegistryRecord> whole = List.copyOf(registry.log());
        Random random = new Random(42);
        int rejected = 0;
        for (int round = 0; round < 3_000; round++) {
            RegistryRecord record = whole.get(random.nextInt(whole.size()));
            String value = damage(record.value(), random);
            assertThat(registry.send("POST /subjects/a/versions", value)).isNotEqualTo("500");
            try {
                registry.append(
                        new RegistryRecord(round % 2 == 0 ? record.key() : damage(record.key(), random), value));
            } catch (RegistryException malformed) {
                rejected++;
            }
        }
        assertThat(rejected).isBetween(100, 2_900);
        assertThat(registry.send("GET /schemas?deleted=true")).startsWith("[{");
    }

    private static String damage(String text, Random random) {
        String signs = "{}[]\":,-019a\\";
        StringBuilder damaged = new StringBuilder(text);
        damaged.setCharAt(random.nextInt(text.length()), signs.charAt(random.nextInt(signs.length())));
        return damaged.toString();
    }
}
