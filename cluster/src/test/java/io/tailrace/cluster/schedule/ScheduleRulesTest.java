// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.LogConfig;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

final class ScheduleRulesTest {
    @Test
    void rejectsARecordThatAStoreCouldNotLoad() {
        LogConfig target = LogConfig.from(Map.of("max.message.bytes", "20000000"));
        byte[] key = {'k'};
        byte[] large = new byte[8 << 20];
        SimpleRecord schedule =
                new SimpleRecord(0, key, large, new Header[] {new RecordHeader("deliver-after", new byte[] {'0'})});
        SimpleRecord tombstone = new SimpleRecord(0, key, null, new Header[] {new RecordHeader("trace", large)});

        for (SimpleRecord record : List.of(schedule, tombstone)) {
            MemoryRecords batch = MemoryRecords.withRecords(Compression.gzip().build(), record);
            assertThat(ScheduleRules.rejection(batch.buffer(), target, 0, any -> {})
                            .message())
                    .contains("the limit is 8388608");
        }
    }
}
