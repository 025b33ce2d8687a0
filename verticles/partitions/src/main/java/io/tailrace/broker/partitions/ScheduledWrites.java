// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.KeyWatch;
import io.tailrace.cluster.schedule.ScheduleRules;
import io.tailrace.log.AppendOrigin;
import io.tailrace.log.LogConfig;
import io.tailrace.protocol.time.SteadyClock;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the appends to one partition of a scheduling topic. It runs in the shard, because every write path ends there,
 * and because only the shard knows the order that a {@link KeyWatch} depends on.
 */
final class ScheduledWrites {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduledWrites.class);
    private static final long LOG_INTERVAL_MS = 5_000;

    /** For each watched key, the end offset of the last batch in which a client has written it, or 0. */
    private Map<ByteBuffer, Long> watched = Map.of();

    /** The watched keys in the batch that was checked last. */
    private final Set<ByteBuffer> touched = new HashSet<>();

    private long nextLogMs;

    /** Returns the result to send instead of appending, or null. */
    Append.@Nullable Result rejection(
            HostedPartition partition, Append.Part part, AppendOrigin origin, HostedPartitions all, long nowMs) {
        touched.clear();
        if (part.watch() != null) {
            return conflict(part.watch());
        }
        if (!origin.isProducer()) {
            return null;
        }
        LogConfig target = all.targetConfig(partition.topic());
        long wallMs = SteadyClock.toSystemMs(nowMs);
        Append.Result invalid = ScheduleRules.rejection(part.records(), target, wallMs, key -> {
            if (watched.containsKey(key)) {
                touched.add(ByteBuffer.wrap(Utils.toArray(key)));
            }
        });
        if (invalid == null || partition.log().producers().findOriginal(part.records(), origin) != null) {
            return null;
        }
        if (nowMs >= nextLogMs) {
            // librdkafka shows its user only the error code.
            LOG.info("{}: rejected a write. {}", partition.key().topicPartition(), invalid.message());
            nextLogMs = nowMs + LOG_INTERVAL_MS;
        }
        return invalid;
    }

    private Append.@Nullable Result conflict(KeyWatch watch) {
        for (ByteBuffer key : watch.deleted()) {
            Long writtenEnd = watched.get(key);
            if (writtenEnd == null || writtenEnd > watch.readOffset()) {
                return Append.Result.refused(writtenEnd == null ? KeyWatch.UNWATCHED : KeyWatch.CHANGED);
            }
        }
        return null;
    }

    /** Called when the log has taken the batch that was checked last. */
    void onAppended(Append.Part part, long endOffset) {
        touched.forEach(key -> watched.replace(key, endOffset));
        KeyWatch watch = part.watch();
        if (watch != null) {
            watched = HashMap.newHashMap(watch.next().size());
            watch.next().forEach(key -> watched.put(key, 0L));
        }
    }
}
