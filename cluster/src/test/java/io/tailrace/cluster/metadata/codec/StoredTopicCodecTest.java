// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata.codec;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cluster.metadata.MetadataFormatException;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.StoredTopic;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class StoredTopicCodecTest {
    private static final String SAMPLE =
            "AgZvcmRlcnMAAAAAAAAAAQAAAAAAAAACBgEVcmVtb3RlLnN0b3JhZ2UuZW5hYmxlBHRydWUBDHJldGVudGlvbi5tcwItMc4P"
                    + "AQ4JBQoMAQAACmQCDgAAAAAAAAAByAFkAQAAAAAAAAADAAAAAAAAAAQAAAAAAAAABQAAAAAAAAAGCAoAAAAAN7RH2A==";

    private static final StoredTopic TOPIC = new StoredTopic(
            "orders",
            new Uuid(1, 2),
            3,
            Map.of("remote.storage.enable", "true"),
            Map.of("retention.ms", "-1"),
            999,
            List.of(new StoredTopic.Partition(
                    7,
                    new RemoteLog(
                            9,
                            5,
                            10,
                            6,
                            List.of(new RemoteSpan(0, 0, 10, 100, 1, new RemoteSpan.ObjectRef(7, 1, 100, 50))),
                            List.of(new RemoteLog.Origin(new Uuid(3, 4), new Uuid(5, 6), 8, 10))))));

    @Test
    void keepsItsFormat() {
        assertThat(Base64.getEncoder().encodeToString(StoredTopicCodec.encode(TOPIC)))
                .isEqualTo(SAMPLE);
        assertThat(StoredTopicCodec.decode(Base64.getDecoder().decode(SAMPLE))).isEqualTo(TOPIC);
    }

    @Test
    void dropsTheRetiredConfigOfAView() {
        Map<String, String> configs = Map.of("view.columns", "id", "view.indexeZ", "id");
        byte[] bytes = StoredTopicCodec.encode(
                new StoredTopic("open", TOPIC.id(), 1, configs, Map.of(), 0, TOPIC.partitions()));
        bytes[new String(bytes, ISO_8859_1).indexOf("view.indexeZ") + "view.indexe".length()] = 's';

        assertThat(StoredTopicCodec.decode(withChecksum(bytes)).configs()).isEqualTo(Map.of("view.columns", "id"));
    }

    private static byte[] withChecksum(byte[] bytes) {
        int end = bytes.length - Long.BYTES;
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, end);
        return ByteBuffer.wrap(bytes).putLong(end, crc.getValue()).array();
    }

    @Test
    void rejectsDamageAndSurvivesAnyBytesWithAValidChecksum() {
        Random random = new Random(1);
        for (int round = 0; round < 2_000; round++) {
            byte[] bytes = StoredTopicCodec.encode(TOPIC);
            int end = bytes.length - Long.BYTES;
            bytes[random.nextInt(end)] ^= (byte) (1 + random.nextInt(255));
            assertThatThrownBy(() -> StoredTopicCodec.decode(bytes)).hasMessageContaining("checksum");

            try {
                assertThat(StoredTopicCodec.decode(withChecksum(bytes)).partitions())
                        .isNotEmpty();
            } catch (MetadataFormatException rejected) {
                assertThat(rejected.getMessage()).isNotEmpty();
            }
        }
    }
}
