// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.net.SliceSink;
import io.tailrace.broker.net.SlicedRecords;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeapRecordsTest {

    @TempDir
    static Path dir;

    /** A batch of which the first bytes are in memory, and the others in the middle of a file. */
    private static final class InTwoPlaces implements SlicedRecords {

        private static final int IN_MEMORY = 20;

        private final byte[] all;
        private final Path file;
        private boolean released;

        InTwoPlaces(byte[] all, Path file) throws IOException {
            this.all = all;
            this.file = Files.write(file, all);
        }

        @Override
        public int sizeInBytes() {
            return all.length;
        }

        @Override
        public void writeTo(SliceSink sink) {
            sink.bytes(ByteBuffer.wrap(all, 0, IN_MEMORY));
            try (FileChannel channel = FileChannel.open(file)) {
                sink.file(channel, IN_MEMORY, all.length - IN_MEMORY);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void release() {
            released = true;
        }
    }

    @Test
    void copiesSocketRecordsToTheHeapAndReleasesThem() throws Exception {
        ByteBuffer batch = MemoryRecords.withRecords(
                        Compression.NONE, new SimpleRecord("hello".getBytes(StandardCharsets.UTF_8)))
                .buffer();
        byte[] bytes = new byte[batch.remaining()];
        batch.get(bytes);
        InTwoPlaces sliced = new InTwoPlaces(bytes, dir.resolve("segment"));
        PartitionData partition = new PartitionData().setRecords(sliced);
        ShareFetchResponseData response = new ShareFetchResponseData();
        response.responses().add(new ShareFetchableTopicResponse().setPartitions(List.of(partition)));
        HeapRecords.of(response);
        assertThat(sliced.released).isTrue();
        assertThat(((MemoryRecords) partition.records()).records())
                .singleElement()
                .satisfies(record -> assertThat(
                                StandardCharsets.UTF_8.decode(record.value()).toString())
                        .isEqualTo("hello"));
    }
}
