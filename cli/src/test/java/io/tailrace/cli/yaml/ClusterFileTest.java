// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.yaml;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cli.plan.Change;
import io.tailrace.cli.plan.ClusterFile;
import io.tailrace.cli.plan.Existing;
import io.tailrace.cli.plan.InvalidFileException;
import io.tailrace.cli.plan.Plan;
import io.tailrace.cli.plan.Planner;
import io.tailrace.cli.text.Json;
import io.tailrace.protocol.owner.ObjectName;
import io.tailrace.protocol.owner.ObjectName.Kind;
import io.tailrace.protocol.owner.Ownership;
import io.tailrace.protocol.view.ViewDefinition;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClusterFileTest {

    private static final String SAMPLE =
            """
            owner: shop
            topics:
              orders: &large
                partitions: 6
                config: { retention.ms: 7d, segment.bytes: 2.68435456e+08, cleanup.policy: [compact, delete] }
              no: { <<: *large, partitions: 2 }
              1.10:
            views:
              open: { source: orders, by: shop, columns: [id, total] }
            users:
              shop:
                password: { env: SECRET }
                allow: [{ operations: [read, DescribeConfigs], topic: orders-*, group: it's 100% }]
              "Group:staff":
                deny: [{ operations: all, group: "a*", pattern: literal, host: 10.0.0.0/8 }]
            quotas:
              - { user: "*", limits: { producer_byte_rate: 10MB } }
            groups:
              mailers: { config: { share.order: key } }
            schemas:
              orders-value: { type: avro, schema: '"int"', compatibility: FULL, references: [{ name: a, subject: b }] }
            """;

    private static ClusterFile read(String text) throws IOException {
        return read(text.getBytes(UTF_8));
    }

    private static ClusterFile read(byte[] bytes) throws IOException {
        return ClusterFileReader.read(
                "f", new ByteArrayInputStream(bytes), Path.of(""), Map.of("SECRET", "hunter2\r\n"));
    }

    private static Map<ObjectName, Map<String, String>> objects(ClusterFile file) {
        return file.objects().keySet().stream().collect(Collectors.toMap(it -> it, file::fields));
    }

    @Test
    void anExportLacksTheRetiredConfigOfAView() {
        Map<String, String> view = Map.of("view.source", "orders", "view.columns", "id", "view.indexes", "id");

        assertThat(ClusterFileWriter.yaml(ClusterFileWriter.tree("shop", Map.of(Kind.TOPIC.named("open"), view))))
                .contains("source: orders")
                .doesNotContain("indexes");
    }

    /** The cluster stores these keys. */
    @Test
    void readsNamesAsTheyAreWritten() throws IOException {
        ClusterFile file = read(SAMPLE);
        assertThat(file.objects().keySet())
                .extracting(ObjectName::key)
                .contains(
                        "topic 1.10",
                        "quota *  ",
                        "user shop",
                        "group mailers",
                        "subject orders-value",
                        "rule User:shop ALLOW TOPIC PREFIXED orders- * DESCRIBE_CONFIGS",
                        "rule User:shop ALLOW GROUP LITERAL it's%20100%25 * READ",
                        "rule Group:staff DENY GROUP LITERAL a* 10.0.0.0/8 ALL");
        assertThat(file.fields(Kind.TOPIC.named("no")))
                .isEqualTo(Map.of(
                        "partitions",
                        "2",
                        "retention.ms",
                        "604800000",
                        "segment.bytes",
                        "268435456",
                        "cleanup.policy",
                        "compact,delete"));
        assertThat(file.passwords()).isEqualTo(Map.of("shop", "hunter2"));
        assertThat(read(SAMPLE.replace("\n", "\r\n").getBytes(StandardCharsets.UTF_16)))
                .isEqualTo(file);
    }

    @Test
    void aHostIsAnAddressAsTheAuthorizerWritesIt() throws IOException {
        for (String host : new String[] {"*", "192.0.2.255", "2001:db8:0:0:0:0:0:1", "2001:db8::1/128"}) {
            assertThat(read(SAMPLE.replace("10.0.0.0/8", "'" + host + "'")).objects())
                    .containsKey(Kind.RULE.named("Group:staff DENY GROUP LITERAL a* " + host + " ALL"));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            by: [id, total.*], claim: { total: sub } | id,7/ by none; total,7/ by sub
            by: total.*, claim: { total: sub } | 7/ by sub
            by: total.*, claim: sub | 7/ by sub
            """)
    void eachRoleOfAViewHasItsOwnClaim(String settings, String roles) throws IOException {
        var objects = objects(read(SAMPLE.replace("by: shop", settings)));

        assertThat(ViewDefinition.of(objects.get(Kind.TOPIC.named("open")))
                        .orElseThrow()
                        .roles())
                .map(it -> it.prefix("7") + " by " + it.claim().orElse("none"))
                .containsExactly(roles.split("; ", -1));
        assertThat(objects(read(ClusterFileWriter.yaml(ClusterFileWriter.tree("shop", objects)))))
                .isEqualTo(objects);
    }

    @Test
    void theTypesMembersAndStaffOfAViewSurviveAnExport() throws IOException {
        var objects = objects(read(SAMPLE.replace(
                "by: shop",
                "by: [id, total.*], members: { id: crews, total: 'teams:team' }, staff: [support, audit],"
                        + " types: { id: bigint, total: 'text[]' }")));

        assertThat(objects.get(Kind.TOPIC.named("open")))
                .containsEntry(ViewDefinition.MEMBERS, "id=crews,total=teams:team")
                .containsEntry(ViewDefinition.STAFF, "support,audit")
                .containsEntry(ViewDefinition.TYPES, "id:bigint,total:text[]");
        Map<String, Object> tree = ClusterFileWriter.tree("shop", objects);
        assertThat(objects(read(ClusterFileWriter.yaml(tree)))).isEqualTo(objects);
        assertThat(objects(read(Json.text(tree)))).isEqualTo(objects);
    }

    @Test
    void anExportQuotesWhatHelmWouldConvert() {
        for (String name :
                "y N no = 2024_01 1.10 010 08 0o17 0XfF 0B1 1e3 1_0e1_0 1. .5 -_1 2024-01-01".split(" ", -1)) {
            assertThat(ClusterFileWriter.yaml(Map.of(name, List.of(name, 5L, "7d", "192.0.2.1"))))
                    .isEqualTo("'%s':\n  - '%s'\n  - 5\n  - 7d\n  - 192.0.2.1\n", name, name);
        }
    }

    @Test
    void readsWhatItWrites() throws IOException {
        var objects = objects(read(SAMPLE));
        Map<String, Object> tree = ClusterFileWriter.tree("shop", objects);
        assertThat(objects(read(ClusterFileWriter.yaml(tree)))).isEqualTo(objects);
        assertThat(objects(read(Json.text(tree)))).isEqualTo(objects);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            partitions: 6 | partitons: 6 | 4 | did you mean partitions?
            partitions: 6 | partitions: 010 | 4 | whole number
            7d | 6M | 5 | minutes or months
            7d | 1,000 | 5 | has no value
            7d | 1.000 s | 5 | without separators
            1.10: | no: | 7 | appears twice
            open: | orders: | 9 | also declared in line 3
            { env: SECRET } | hunter2 | 12 | password must be
            { env: SECRET } | *hunter2 | 12 | needs quotes
            { env: SECRET } | !hunter2 | 12 | needs quotes
            SECRET | hunter2 | 12 | is not set
            password: { env: SECRET } | password=hunter2: | 12 | a colon and a space
            Group:staff | system:serviceaccount:shop | 14 | write 'User:' before it
            deny: | '#' | 14 | needs a password, allow or deny
            10.0.0.0/8 | db.example.org | 15 | would match no client
            10.0.0.0/8 | 10.0.0.* | 15 | would match no client
            10.0.0.0/8 | "::1" | 15 | would match no client
            source: orders | from: orders, colums: id | 9 | did you mean columns?
            orders-* | a b | 13 | must be one name
            mailers | “mailers” | 19 | U+201C
            mailers | cafe\u0301 | 19 | separate character
            share.order: key | a.ratio: NaN | 19 | must be a number
            /8 | /88 | 15 | address range
            10MB | 1.5 | 17 | whole number
            { share.order: key } | &a { <<: *a } | 19 | are merged
            groups: | --- | 19 | second document
            """)
    void anErrorNamesItsLineAndNoPassword(String right, String wrong, int line, String reason) {
        assertThatThrownBy(() -> read(SAMPLE.replace(right, wrong).replaceFirst("(?s)schemas:.*", "")))
                .hasMessageStartingWith("f:" + line + ": ")
                .hasMessageContaining(reason)
                .hasMessageNotContaining("hunter2");
    }

    @Test
    @Tag("slow")
    void aDamagedFileIsReadOrRejectedWithALine() throws IOException {
        Random random = new Random(1);
        byte[] marks = " \n\t:-[]{}&*!|>'\"#,?%\\0é".getBytes(UTF_8);
        for (int i = 0; i < 1_500; i++) {
            byte[] bytes = SAMPLE.getBytes(UTF_8);
            for (int edits = random.nextInt(3); edits >= 0; edits--) {
                bytes[random.nextInt(bytes.length)] = marks[random.nextInt(marks.length)];
            }
            try {
                assertThat(read(bytes).objects()).isNotEmpty();
            } catch (InvalidFileException rejected) {
                assertThat(rejected).hasMessageMatching("(?s)f:\\d+: .*");
            }
        }
    }

    @Test
    @Tag("slow")
    void aFileThatIsCutAnywhereDeletesNoTopic() throws IOException {
        Map<ObjectName, Existing> cluster = new HashMap<>();
        Map<ObjectName, Ownership> owners = new HashMap<>();
        objects(read(SAMPLE)).forEach((object, fields) -> {
            cluster.put(object, new Existing(fields));
            owners.put(object, new Ownership("shop", fields.keySet()));
        });
        Planner.Choices prune =
                new Planner.Choices(true, true, true, false, Set.of(), Set.of(), Set.of("orders", "no"));
        int refused = 0;
        for (int length = 0; length < SAMPLE.length(); length++) {
            try {
                Plan plan = Planner.plan(read(SAMPLE.substring(0, length)), cluster, owners, prune);
                if (plan.changes().stream()
                        .anyMatch(it -> it.action() == Change.Action.DELETE
                                && it.object().kind() == Kind.TOPIC)) {
                    assertThat(plan.missingConsent()).isNotEmpty();
                    refused++;
                }
            } catch (InvalidFileException rejected) {
                assertThat(rejected).hasMessageStartingWith("f:");
            }
        }
        assertThat(refused).isPositive();
    }

    @Test
    void theJsonSchemaHasTheKeysOfTheReader() throws IOException {
        JsonObject schema = new JsonObject(Files.readString(Path.of("../conf/cluster.schema.json")));
        assertThat(schema.getJsonObject("properties").fieldNames()).hasSameElementsAs(ClusterFileReader.FILE_KEYS);
        JsonObject definitions = schema.getJsonObject("definitions");
        Map.of(
                        "topic",
                        ClusterFileReader.TOPIC_KEYS,
                        "view",
                        ClusterFileReader.VIEW_KEYS,
                        "user",
                        ClusterFileReader.USER_KEYS,
                        "quota",
                        ClusterFileReader.QUOTA_KEYS,
                        "subject",
                        ClusterFileReader.SUBJECT_KEYS,
                        "rule",
                        RuleSyntax.KEYS)
                .forEach((name, keys) -> assertThat(definitions
                                .getJsonObject(name)
                                .getJsonObject("properties")
                                .fieldNames())
                        .hasSameElementsAs(keys));
        assertThat(definitions.getJsonObject("operation").getJsonArray("enum"))
                .hasSameElementsAs(RuleSyntax.OPERATIONS);
    }
}
