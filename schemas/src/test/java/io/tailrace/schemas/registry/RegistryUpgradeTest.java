// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaFrame;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Release 66cc1406 wrote the sample. Its lines are a {@code record} of {@code _schemas}, a {@code request} with the id and GUID of its response,
 * or an encoded {@code value} with its type and JSON.
 */
final class RegistryUpgradeTest {

    private final MemoryRegistry registry = new MemoryRegistry();

    private static List<String[]> sample(String kind) throws IOException {
        try (InputStream in = RegistryUpgradeTest.class.getResourceAsStream("/schemas-of-66cc1406.tsv")) {
            List<String[]> lines = new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .map(line -> line.split("\t", -1))
                    .filter(line -> line[0].equals(kind))
                    .toList();
            assertThat(lines).hasSizeGreaterThan(5);
            return lines;
        }
    }

    @BeforeEach
    void load() throws IOException {
        sample("record").forEach(line -> registry.append(new RegistryRecord(line[1], line[2])));
    }

    @Test
    void schemasKeepTheirIdsGuidsAndTexts() throws IOException {
        for (String[] line : sample("record")) {
            JsonNode stored = RegistryJson.parse(line[2]);
            assertThat(registry.send("GET /schemas/ids/" + stored.get("id") + "/schema"))
                    .isEqualTo(stored.get("schema").asText());
        }
        for (String[] line : sample("request")) {
            for (String path : List.of(line[1], line[1].replace("/versions", ""))) {
                JsonNode response =
                        RegistryJson.parse(registry.respond("POST " + path, line[2], RegistryRights.ALL, true)
                                .body());
                assertThat(List.of(
                                response.path("id").asText(),
                                response.path("guid").asText()))
                        .as(path)
                        .containsExactly(line[3], line[4]);
            }
        }
        assertThat(registry.log()).hasSameSizeAs(sample("record"));
    }

    @Test
    void recordsKeepTheirMeaning() throws IOException {
        for (String[] line : sample("value")) {
            ByteBuffer bytes = ByteBuffer.wrap(HexFormat.of().parseHex(line[1]));
            ParsedSchema schema = registry.parsed(SchemaFrame.id(bytes));
            SchemaFrame frame = SchemaFrame.read(schema.type(), bytes);
            assertThat(schema.recordName(frame.messageIndex())).isEqualTo(line[2]);
            assertThat(schema.messageIndex(line[2])).isEqualTo(frame.messageIndex());
            assertThat(schema.toJson(frame.payload(), frame.messageIndex())).isEqualTo(line[3]);
        }
    }

    @Test
    void aSchemaInTheOldLayoutSharesItsIdWithOtherSubjects() {
        assertThat(registry.register("other", registry.send("GET /schemas/ids/3/schema"), "'schemaType':'PROTOBUF'"))
                .isEqualTo(3);
    }

    @Test
    void theVersionMinusOneReplacesASchemaWithLegacyIndexes() {
        String text = registry.send("GET /schemas/ids/1/schema");
        assertThat(registry.parsed(1).messageIndex("Paid")).containsExactly(0, 1);
        int id = registry.register("events", text, "'schemaType':'PROTOBUF'", "'version':-1");
        assertThat(registry.parsed(id).messageIndex("Paid")).containsExactly(0, 0);
        assertThat(registry.register("events", text.replace("\n", " "), "'schemaType':'PROTOBUF'"))
                .isEqualTo(id);
    }
}
