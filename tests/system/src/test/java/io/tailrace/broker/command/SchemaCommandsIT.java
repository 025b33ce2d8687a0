// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code schemas}, and {@code produce} and {@code consume} with schemas and templates. */
final class SchemaCommandsIT {

    private static final String ORDER =
            "{\"type\":\"record\",\"name\":\"Order\",\"fields\":[{\"name\":\"id\",\"type\":\"long\"}%s]}";

    @TempDir
    static Path dir;

    private static BrokerFixture broker;

    @BeforeAll
    static void start() {
        broker = BrokerFixture.start(dir.resolve("data"), "http.port", Integer.toString(FreePorts.one()));
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Test
    void aClosedHttpPortNamesTheSettingThatOpensIt() {
        try (BrokerFixture secured = BrokerFixture.start(
                dir.resolve("secured"),
                "http.port",
                Integer.toString(FreePorts.one()),
                "listener.security.protocol.map",
                "PLAINTEXT:SASL_PLAINTEXT",
                "sasl.enabled.mechanisms",
                "PLAIN",
                "listener.name.plaintext.plain.sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_admin=\"secret\";")) {
            TypedLine line = TypedLine.run(secured.address(), new byte[0], "schemas", "--login", "admin:secret");
            assertThat(line.complaints()).contains("denies access", "set http.authentication=basic");
        }
    }

    @Test
    void avroIsWrittenAndReadAsJson() throws Exception {
        Path schema = Files.writeString(dir.resolve("order.avsc"), ORDER.formatted(""), UTF_16);
        assertThat(run("", "schemas", "register", "orders-value", schema.toString()))
                .singleElement()
                .asString()
                .startsWith("registered orders-value with id ");
        run("\"string\"", "schemas", "register", "orders-key", "-", "--type", "avro");
        run("mira:{\"id\":7}\n", "produce", "orders", "-K", ":", "--encode", "--encode-key");

        assertThat(run("", "consume", "orders", "-e", "--decode", "-K", "=")).containsExactly("\"mira\"={\"id\":7}");
        assertThat(run("", "consume", "orders", "-g", "decoders", "-n", "1", "--decode"))
                .containsExactly("{\"id\":7}");
        assertThat(run("", "consume", "orders", "-e"))
                .singleElement()
                .asString()
                .startsWith("\0");
        List<String> json = run("", "consume", "orders", "-e", "--json");
        assertThat(json)
                .singleElement()
                .asString()
                .contains("\"value\":\"\\u0000", "\"format\":\"AVRO\",\"json\":{\"id\":7}}}");

        run(json.getFirst(), "produce", "orders", "--json");
        run(
                run("", "consume", "orders", "-n", "1", "--json", "--decode").getFirst(),
                "produce",
                "orders",
                "--json",
                "--encode",
                "--encode-key");
        assertThat(run("", "consume", "orders", "-e", "-d", "-f", "%k %s\\n"))
                .hasSize(3)
                .containsOnly("\"mira\" {\"id\":7}");

        assertThat(failure("{\"id\":8}\n{\"id\":\"x\"}\n", "produce", "orders", "--encode"))
                .contains(
                        "the value of record 2 does not match version 1 of orders-value",
                        "'id'",
                        "1 record is written");
        assertThat(failure("{}\n", "produce", "unknown", "--encode"))
                .contains("the subject unknown-value has no schema");
        assertThat(run("", "topics", "--names")).doesNotContain("unknown");
    }

    @Test
    void protobufUsesReferencesAndTheNamedMessage() {
        run(
                "syntax = \"proto3\"; message Money { int32 cents = 1; }",
                "schemas",
                "register",
                "money/v1",
                "-",
                "--type",
                "protobuf");
        run(
                "syntax = \"proto3\"; import \"money.proto\"; message Sale { string item = 1; } message Refund { Money amount = 1; }",
                "schemas",
                "register",
                "shop",
                "-",
                "--type",
                "protobuf",
                "-r",
                "money.proto=money/v1:1");
        run("{\"amount\":{\"cents\":250000}}\n", "produce", "refunds", "--subject", "shop", "--message", "Refund");

        assertThat(run("", "consume", "refunds", "-e", "--decode")).containsExactly("{\"amount\":{\"cents\":250000}}");
    }

    @Test
    void subjectsAreCheckedConfiguredAndDeleted() {
        String required = ORDER.formatted(",{\"name\":\"total\",\"type\":\"int\"}");
        run(ORDER.formatted(""), "schemas", "register", "bills-value", "-", "--type", "avro");
        assertThat(failure(required, "schemas", "check", "bills-value", "-", "--type", "avro"))
                .contains("incompatible", "total");
        assertThat(failure(required, "schemas", "register", "bills-value", "-", "--type", "avro"))
                .contains("409");

        assertThat(run("", "schemas", "compatibility", "bills-value"))
                .anyMatch(line -> line.matches("bills-value +BACKWARD"));
        assertThat(run("", "schemas", "compatibility", "bills-value", "--set", "none"))
                .anyMatch(line -> line.matches("bills-value +NONE"));
        assertThat(run("", "schemas", "mode")).anyMatch(line -> line.matches("- +READWRITE"));
        run(required, "schemas", "check", "bills-value", "-", "--type", "avro");
        run(required, "schemas", "register", "bills-value", "-", "--type", "avro");
        assertThat(run("", "schemas", "bills-value"))
                .hasSize(3)
                .last()
                .asString()
                .matches("2 +\\d+ +AVRO");
        assertThat(run("", "schemas", "get", "bills-value")).containsExactly(required);
        assertThat(run("", "schemas", "get", "bills-value", "1")).containsExactly(ORDER.formatted(""));

        run("", "schemas", "delete", "bills-value", "2");
        run("", "schemas", "delete", "bills-value", "2", "--permanent");
        assertThat(run("", "schemas", "--names")).contains("bills-value");
        run("", "schemas", "delete", "bills-value");
        assertThat(failure("", "schemas", "bills-value")).contains("40401");
    }

    @Test
    void aRecordThatCannotBeDecodedFailsOnlyADecodingRead() {
        // A long that begins like a schema id, and a value with the unknown id 65,536.
        run(
                "{\"key\":{\"base64\":\"AAAAAAEAAAA=\"},\"value\":{\"base64\":\"AAABAAAC\"}}",
                "produce",
                "strangers",
                "--json");

        assertThat(run("", "consume", "strangers", "-e", "--json"))
                .singleElement()
                .asString()
                .endsWith(
                        "\"decoded\":{\"value\":{\"id\":65536,\"error\":\"the registry has no schema with id 65536\"}}}");
        assertThat(failure("", "consume", "strangers", "-e", "--decode"))
                .contains("cannot decode the value at offset 0 of partition 0");
        String closed = "http://127.0.0.1:" + FreePorts.one();
        assertThat(run("", "consume", "strangers", "-e", "--json", "--registry", closed))
                .singleElement()
                .asString()
                .contains("no response from the registry at " + closed);
    }

    @Test
    void recordsArePrintedByATemplate() {
        run("a:one\ntwo\n", "produce", "printed", "-K", ":", "-H", "by=me", "-p", "0");

        assertThat(run("", "consume", "printed", "-e", "-o", "beginning", "-f", "%t/%p@%o %k(%K) %s(%S) %h 100%%\\n"))
                .containsExactly("printed/0@0 a(1) one(3) by=me 100%", "printed/0@1 (-1) two(3) by=me 100%");
        assertThat(run("", "consume", "printed", "-e", "-f", "1", "--format", "%v;"))
                .containsExactly("two;");
        assertThat(failure("", "consume", "printed", "-f", "%x")).contains("unknown field");
        assertThat(failure("", "consume", "printde", "-e", "--must-exist")).contains("there is no topic printde");
    }

    private static List<String> run(String input, String... words) {
        TypedLine line = TypedLine.run(broker.address(), input.getBytes(UTF_8), words);
        assertThat(line.code())
                .as(String.join(" ", words) + ": " + line.complaints())
                .isZero();
        return line.lines();
    }

    private static String failure(String input, String... words) {
        TypedLine line = TypedLine.run(broker.address(), input.getBytes(UTF_8), words);
        assertThat(line.code()).as(String.join(" ", words)).isPositive();
        return line.complaints();
    }
}
