// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Adapts Ratis' defaults to a log of a few megabytes inside a broker. */
final class RatisSettings {

    /**
     * The maximum size of an entry with its header; Ratis rejects larger ones. The controller closes an entry at 256
     * KiB, after adding at most one unit of 1 MiB.
     */
    static final int MAX_ENTRY_BYTES = (256 << 10) + (1 << 20) + (64 << 10);

    /** Ratis checks that an entry, its length and its checksum fit. */
    private static final int WRITE_BUFFER_BYTES = MAX_ENTRY_BYTES + 1024;

    /** A segment must hold several of the largest entries. A snapshot frees only whole segments. */
    private static final int SEGMENT_BYTES = 4 << 20;

    /** About the size of the largest entry, so that all messages between voters have a similar limit. */
    private static final int SNAPSHOT_CHUNK_BYTES = 1 << 20;

    /** A snapshot is taken after this many entries. That limits the replay at start to a few hundred milliseconds. */
    private static final long SNAPSHOT_ENTRIES = 20_000;

    /** This many entries stay after a snapshot, so that a voter that is slightly behind needs no snapshot. */
    private static final long RETAINED_ENTRIES = 256;

    /** The random part of the election timeout, which avoids split votes. */
    private static final int JITTER_MS = 500;

    /** A joining node that is silent for this long no longer blocks others. */
    private static final int STAGING_MS = 3_000;

    private RatisSettings() {}

    static RaftProperties of(QuorumConfig config) {
        RaftProperties it = new RaftProperties();
        it.set(RaftConfigKeys.Rpc.TYPE_KEY, QuorumRpcType.class.getName());
        RaftServerConfigKeys.setStorageDir(it, List.of(config.dir().toFile()));
        RaftServerConfigKeys.setRemovedGroupsDir(
                it, config.dir().resolve("removed").toFile());
        // A long pause of the machine must not close the log permanently. Losing leadership is enough.
        RaftServerConfigKeys.setCloseThreshold(it, TimeDuration.valueOf(3650, TimeUnit.DAYS));

        // A leader sends a heartbeat every half of the minimum timeout.
        RaftServerConfigKeys.Rpc.setTimeoutMin(it, ms(config.silenceMs()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(it, ms(config.silenceMs() + JITTER_MS));
        RaftServerConfigKeys.setStagingTimeout(it, ms(STAGING_MS));
        // The pause of an appender after a voter was unreachable.
        RaftServerConfigKeys.Rpc.setSleepTime(it, ms(100));
        // A single voter need not wait. If several start together, FirstElection has usually elected a leader by then.
        // If there is a leader, an early candidate does no harm: it first asks whether it would be elected.
        int firstMs = config.voters().size() == 1 ? 10 : config.silenceMs() / 4;
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(it, ms(firstMs));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(it, ms(2 * firstMs));
        RaftServerConfigKeys.Read.setOption(it, RaftServerConfigKeys.Read.Option.LINEARIZABLE);

        RaftServerConfigKeys.Log.setSegmentSizeMax(it, bytes(SEGMENT_BYTES));
        RaftServerConfigKeys.Log.setPreallocatedSize(it, bytes(128 << 10));
        RaftServerConfigKeys.Log.setWriteBufferSize(it, bytes(WRITE_BUFFER_BYTES));
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(it, bytes(MAX_ENTRY_BYTES));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(it, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(it, bytes(2 * SEGMENT_BYTES));
        RaftServerConfigKeys.Log.setPurgeGap(it, 1);
        // An absent voter does not prevent purging. It gets a snapshot when it returns.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(it, true);
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(it, RETAINED_ENTRIES);

        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(it, bytes(SNAPSHOT_CHUNK_BYTES));

        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(it, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(it, SNAPSHOT_ENTRIES);
        RaftServerConfigKeys.Snapshot.setCreationGap(it, 1);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(it, 2);
        return it;
    }

    private static TimeDuration ms(int count) {
        return TimeDuration.valueOf(count, TimeUnit.MILLISECONDS);
    }

    private static SizeInBytes bytes(int count) {
        return SizeInBytes.valueOf(count);
    }
}
