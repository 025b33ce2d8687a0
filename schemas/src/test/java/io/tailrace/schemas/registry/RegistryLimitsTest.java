// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static io.tailrace.schemas.registry.MemoryRegistry.body;
import static io.tailrace.schemas.registry.MemoryRegistry.order;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.schemas.SchemaType;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** No schema blocks the registry or fills its heap. Without the limits, each of these takes hours or gigabytes. */
@Timeout(value = 170, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
final class RegistryLimitsTest {

    private static final String JSON = "'schemaType':'JSON'";

    private final MemoryRegistry registry = new MemoryRegistry();

    private static String repeated(int count, String pattern, String separator) {
        return IntStream.rangeClosed(1, count).mapToObj(pattern::formatted).collect(Collectors.joining(separator));
    }

    @Test
    void nestedDefaultsAreValidatedOnce() {
        String type = "{'type':'record','name':'T0','fields':[{'name':'a','type':'int','default':0}]}";
        for (int i = 1; i <= 40; i++) {
            type =
                    "{'type':'record','name':'T%d','fields':[{'name':'a','type':%s,'default':{}},{'name':'b','type':'T%d','default':{}}]}"
                            .formatted(i, type, i - 1);
        }
        String schema = type.replace('\'', '"');
        registry.put("/config", "{'validateNewSchemas':true}");
        assertThat(registry.register("s", schema)).isEqualTo(1);
        assertThat(registry.register("t", schema.replace("\"default\":0", "\"default\":true")))
                .isEqualTo(42201);
        assertThat(registry.send("POST /compatibility/subjects/s/versions?verbose=true", body(schema)))
                .contains("too complex");
    }

    @Test
    void referencesCountTowardsTheHeap() {
        for (int i = 1; i <= 4; i++) {
            assertThat(registry.register("r" + i, "{\"examples\":[" + "[[{}]],".repeat(140_000) + i + "]}", JSON))
                    .isEqualTo(i);
        }
        String references = "'references':[" + repeated(4, "{'name':'r%1$d','subject':'r%1$d','version':1}", ",") + "]";
        assertThat(registry.register("s", "{}", JSON, references)).isEqualTo(42209);
    }

    @Test
    @Tag("cluster")
    void longNamesCountForEachElementBelowThem() {
        String name = "a".repeat(300_000);
        String enums = repeated(2_000, "{\"type\":\"enum\",\"name\":\"E%d\",\"symbols\":[]}", ",");
        assertThat(registry.register(
                        "s",
                        "{\"type\":\"record\",\"name\":\"" + name + ".R\",\"fields\":[{\"name\":\"a\",\"type\":["
                                + enums + "]}]}"))
                .isEqualTo(42209);
        assertThat(registry.register(
                        "s",
                        "package " + name + ";" + repeated(5_000, "message M%d {}", ""),
                        "'schemaType':'PROTOBUF'"))
                .isEqualTo(42209);
        assertThat(registry.register(
                        "s",
                        "{\"$id\":\"http://a/" + name + "/\",\"anyOf\":[" + repeated(5_000, "{\"$id\":\"%d\"}", ",")
                                + "]}",
                        JSON))
                .isEqualTo(42209);
        assertThat(registry.register("s", "{\"pattern\":\"" + name + name + name + "\"}", JSON))
                .isEqualTo(1);
    }

    @Test
    void aBodyHasALimitOfValues() {
        assertThat(registry.send("POST /subjects/s/versions", "{\"metadata\":[" + "[[{}]],".repeat(250_000) + "1]}"))
                .isEqualTo("42209");
    }

    @Test
    @Tag("cluster")
    void largeOrdinarySchemasFit() {
        assertThat(registry.register(
                        "a", order(repeated(20_000, "field%d string", ";").split(";", -1))))
                .isEqualTo(1);
        assertThat(registry.register(
                        "p",
                        "message M {" + repeated(18_000, "optional string field%1$d = %1$d;", "") + "}",
                        "'schemaType':'PROTOBUF'"))
                .isEqualTo(2);
        assertThat(registry.register(
                        "j",
                        "{\"properties\":{" + repeated(20_000, "\"field%d\":{\"type\":\"string\"}", ",") + "}}",
                        JSON))
                .isEqualTo(3);
    }

    @Test
    void allComparisonsOfACheckShareOneLimit() {
        String wide = order(repeated(2_000, "field%d int", ";").split(";", -1));
        IntStream.rangeClosed(1, 3_000).forEach(version -> registry.state().put("s", version, stored(wide), false, 0));
        registry.put("/config", "{'compatibility':'BACKWARD_TRANSITIVE'}");
        assertThat(registry.send("POST /compatibility/subjects/s/versions?verbose=true", body(order())))
                .contains("too complex");
    }

    private static StoredSchema stored(String text) {
        return new StoredSchema(
                ".", 1, List.of(new UUID(1, 2)), new SchemaContent(SchemaType.AVRO, text, List.of(), "", ""), false);
    }

    @Test
    void aLongHistoryLoads() {
        int count = 100_000;
        for (int version = 1; version <= count; version++) {
            registry.state().put("s", version, stored("\"int\""), false, 0);
            registry.state().softDelete("s", version - 1);
        }
        assertThat(registry.send("GET /subjects/s/versions")).isEqualTo("[100000]");
        registry.state().removeSoftDeleted("s");
        assertThat(registry.state().versions("s")).hasSize(1);
    }
}
