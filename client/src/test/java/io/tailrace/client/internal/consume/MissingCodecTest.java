// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.internal.records.PackedRecords;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class MissingCodecTest {

    @Test
    void skipUnreadableDoesNotSkipABatchWhoseCodecCannotLoad() throws ReflectiveOperationException {
        MemoryRecords batch = MemoryRecords.withRecords(0, Compression.zstd().build(), new SimpleRecord(new byte[10]));
        new WithoutZstd()
                .loadClass(SkippingReader.class.getName())
                .getMethod("assertStopsAt", ByteBuffer.class)
                .invoke(null, batch.buffer());
    }

    /** Runs in {@link WithoutZstd}. */
    public static final class SkippingReader {

        private SkippingReader() {}

        public static void assertStopsAt(ByteBuffer batch) {
            PartitionCursor cursor = new PartitionCursor(new TopicPartition("t", 0), 0, Long.MAX_VALUE);
            PackedRecords records = new PackedRecords(
                    cursor.partition, 0, Long.MAX_VALUE, MemoryRecords.readableRecords(batch), List.of());
            FetchBuffer buffer = new FetchBuffer();
            buffer.add(1, new ArrayDeque<>(List.of(new FetchBuffer.Part(cursor, records))));
            assertThatThrownBy(() -> buffer.take(Integer.MAX_VALUE, unreadable -> true, new ArrayList<>()))
                    .hasMessageContaining("t-0 cannot be read at offset 0: the client cannot load the library of zstd");
            assertThat(cursor.offset).isZero();
        }
    }

    /** Loads the client, Kafka and zstd again, without the class that loads the native library. */
    private static final class WithoutZstd extends ClassLoader {

        WithoutZstd() {
            super(MissingCodecTest.class.getClassLoader());
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.equals("com.github.luben.zstd.util.Native")) {
                throw new ClassNotFoundException(name);
            }
            if (!name.matches("(io\\.tailrace|org\\.apache\\.kafka|com\\.github\\.luben)\\..*")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
                byte[] bytes = Objects.requireNonNull(in, name).readAllBytes();
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException unreadable) {
                throw new ClassNotFoundException(name, unreadable);
            }
        }
    }
}
