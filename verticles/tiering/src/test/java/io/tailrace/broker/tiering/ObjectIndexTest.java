// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.codec.MetadataRecordCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ObjectIndexTest {
    private static final int OBJECT_BYTES = 64 << 20;
    private static final int OFFSETS = 1_000;

    /** The encoded indexes that list other objects, by end offset. */
    private final Map<Long, byte[]> store = new HashMap<>();

    private RemoteLog log = RemoteLog.empty(1, 0);

    @Test
    @Tag("cluster")
    void oneHundredTerabytesTakeAFewKilobytesOfMetadata() throws IOException {
        int objects = (int) (100_000_000_000_000L / OBJECT_BYTES) + 1;
        int maxSpans = 0;
        for (int i = 0; i < objects; i++) {
            append();
            maxSpans = Math.max(maxSpans, log.spans().size());
        }

        assertThat(log.bytes()).isGreaterThan(100_000_000_000_000L);
        assertThat(maxSpans).isLessThan(80);
        assertThat(MetadataRecordCodec.encode(new MetadataRecord.RemoteLogChanged(Uuid.ONE_UUID, 0, log)))
                .hasSizeLessThan(3_000);
        for (long offset : new Random(1).longs(1_000, 0, log.endOffset()).toArray()) {
            assertThat(indexesToFind(offset)).isLessThanOrEqualTo(5);
        }
    }

    @Test
    void retentionSeesEachObjectAndKeepsTheLogSmall() throws IOException {
        Random random = new Random(2);
        for (int round = 0; round < 300; round++) {
            for (int i = random.nextInt(1 << random.nextInt(14)); i >= 0; i--) {
                append();
            }
            log = log.trim(log.startOffset()
                    + random.nextLong((log.endOffset() - log.startOffset()) / (1 + random.nextInt(50)) + 1));
            while (!log.spans().isEmpty() && log.spans().getFirst().isGroup()) {
                log = log.split(members(log.spans().getFirst()));
            }

            long objects = log.endOffset() / OFFSETS - log.startOffset() / OFFSETS;
            assertThat(log.bytes()).isEqualTo(objects * OBJECT_BYTES);
            assertThat(log.spans().stream().mapToLong(RemoteSpan::objectCount).sum())
                    .isEqualTo(objects);
            assertThat(log.spans()).hasSizeLessThan(130);
            if (objects > 0) {
                indexesToFind(random.nextLong(log.startOffset(), log.endOffset()));
            }
        }
    }

    @Test
    void aDamagedIndexIsAnIoException() {
        Random random = new Random(3);
        IntStream.range(0, 17).forEach(i -> append());
        byte[] valid = store.values().iterator().next();
        int rejected = 0;
        for (int i = 0; i < 5_000; i++) {
            byte[] bytes = Arrays.copyOf(valid, 1 + random.nextInt(valid.length));
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            if (bytes.length > Integer.BYTES) { // a valid checksum lets the damage reach the parser
                int length = bytes.length - Integer.BYTES;
                ByteBuffer.wrap(bytes).putInt(length, ObjectIndex.crc(bytes, 0, length));
            }
            try {
                ObjectIndex.decode(bytes, "name");
            } catch (IOException expected) {
                rejected++;
            }
        }
        assertThat(rejected).isGreaterThan(4_000);
    }

    private void append() {
        long end = log.endOffset() + OFFSETS;
        ObjectIndex index = new ObjectIndex(
                log.endOffset(),
                end,
                List.of(new ObjectIndex.Block(0, OBJECT_BYTES, 0, end, end)),
                List.of(),
                log.nextSiblings());
        if (!index.siblings().isEmpty()) {
            store.put(end, index.encode());
        }
        log = log.append(index.span(new RemoteSpan.ObjectRef(0, ~end, OBJECT_BYTES, 1), 0), 0);
    }

    private List<RemoteSpan> members(RemoteSpan group) throws IOException {
        List<RemoteSpan> members =
                ObjectIndex.decode(store.get(group.endOffset()), "name").members(group);
        assertThat(members).hasSize(RemoteSpan.FAN_OUT);
        assertThat(RemoteSpan.of(group.level(), members)).isEqualTo(group);
        return members;
    }

    /** Checks that the groups lead to the offset's object, and returns their number. */
    private int indexesToFind(long offset) throws IOException {
        List<RemoteSpan> spans = log.spans();
        for (int reads = 0; ; reads++) {
            RemoteSpan span = spans.stream()
                    .filter(it -> it.endOffset() > offset)
                    .findFirst()
                    .orElseThrow();
            if (!span.isGroup()) {
                assertThat(span.object().nonce()).isEqualTo(~((offset / OFFSETS + 1) * OFFSETS));
                return reads;
            }
            spans = members(span);
        }
    }
}
