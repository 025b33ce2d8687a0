// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SchemaFrameTest {

    private static final HexFormat HEX = HexFormat.of();

    private static ByteBuffer bytes(String hex) {
        return ByteBuffer.wrap(HEX.parseHex(hex));
    }

    @Test
    void theIdPrecedesThePayload() {
        byte[] framed = SchemaFrame.write(SchemaType.AVRO, 258, List.of(), new byte[] {7});
        assertThat(HEX.formatHex(framed)).isEqualTo("000000010207");
        ByteBuffer buffer = bytes("ff000000010207").position(1);
        assertThat(SchemaFrame.id(buffer)).isEqualTo(258);
        assertThat(SchemaFrame.read(SchemaType.AVRO, buffer)).isEqualTo(new SchemaFrame(List.of(), bytes("07")));
        assertThat(buffer.position()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "00000001", "0100000001", "00ffffff00"})
    void otherDataHasNoId(String hex) {
        assertThat(SchemaFrame.id(bytes(hex))).isEqualTo(SchemaFrame.NO_ID);
    }

    @Test
    void protobufHasAMessageIndex() {
        assertThat(HEX.formatHex(SchemaFrame.write(SchemaType.PROTOBUF, 1, List.of(0), new byte[0])))
                .isEqualTo("000000000100");
        assertThat(HEX.formatHex(SchemaFrame.write(SchemaType.PROTOBUF, 1, List.of(1, 64), new byte[0])))
                .isEqualTo("000000000104028001");
        assertThat(SchemaFrame.read(SchemaType.PROTOBUF, bytes("00000000010402800109")))
                .isEqualTo(new SchemaFrame(List.of(1, 64), bytes("09")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "01", "0402", "feffffff0f", "0201"})
    void aMalformedIndexIsRejected(String index) {
        assertThatThrownBy(() -> SchemaFrame.read(SchemaType.PROTOBUF, bytes("0000000001" + index)))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining("message index");
    }

    @Test
    void aHeaderHasTheGuidAndTheIndex() {
        UUID guid = new UUID(1, 2);
        ByteBuffer header = ByteBuffer.wrap(SchemaFrame.header(SchemaType.PROTOBUF, guid, List.of(2)));
        assertThat(header).isEqualTo(bytes("01000000000000000100000000000000020204"));
        assertThat(SchemaFrame.guid(header)).isEqualTo(guid);
        assertThat(SchemaFrame.read(SchemaType.PROTOBUF, header, bytes("09")))
                .isEqualTo(new SchemaFrame(List.of(2), bytes("09")));
    }
}
