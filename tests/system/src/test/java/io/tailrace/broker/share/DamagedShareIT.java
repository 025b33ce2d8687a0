// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.Causes;
import io.tailrace.broker.Harm;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DamagedShareIT {

    @TempDir
    private Path dir;

    /** No CRC covers the base offset of a batch, so a changed one looks like a gap that compaction has left. */
    @Test
    @Causes(Harm.CORRUPT_LOG)
    void aGroupSkipsNoRecordBecauseOfAChangedBaseOffset() throws Exception {
        try (BrokerFixture node = ShareClients.start(dir)) {
            ShareClients clients = new ShareClients(node);
            node.topic("jobs", 1, "internal.segment.bytes", "100");
            for (int i = 0; i < 4; i++) {
                clients.produce("jobs", i, i + 1);
            }
            node.restart();

            setFirstBaseOffset(2);
            try (KafkaShareConsumer<String, String> consumer = clients.join("workers", "jobs")) {
                assertThatThrownBy(() -> ShareClients.poll(consumer))
                        .isInstanceOf(KafkaException.class)
                        .hasMessageContaining("corrupt");
            }

            setFirstBaseOffset(0);
            node.restart();
            Set<String> values = new TreeSet<>();
            try (KafkaShareConsumer<String, String> consumer = clients.join("workers", "jobs")) {
                while (values.size() < 4) {
                    ShareClients.poll(consumer).forEach(record -> values.add(record.value()));
                }
            }
            assertThat(values).containsExactly("v0", "v1", "v2", "v3");
        }
    }

    private void setFirstBaseOffset(long offset) throws IOException {
        try (RandomAccessFile segment = new RandomAccessFile(
                dir.resolve("jobs-0").resolve("00000000000000000000.log").toFile(), "rw")) {
            segment.writeLong(offset);
        }
    }
}
