// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Ratis' settings, where its defaults are not for a log of a few megabytes inside a broker. */
final class RatisSettings {

    /**
     * The longest entry with its head. The controller closes an entry at 256 KiB and adds at most one unit of 1 MiB to it; a longer one would
     * be refused by Ratis.
     */
    static final int ENTRY_BYTES_MAX = (256 << 10) + (1 << 20) + (64 << 10);

    /** Ratis checks that an entry, its length and its checksum fit. */
    private static final int WRITE_BUFFER_BYTES = ENTRY_BYTES_MAX + 1024;

    /** A segment must hold several of the longest entries; whole segments are what a snapshot lets go. */
    private static final int SEGMENT_BYTES = 4 << 20;

    /** As long as the longest entry is about: no message between voters is much longer. */
    private static final int SNAPSHOT_CHUNK_BYTES = 1 << 20;

    /** Entries after which a snapshot is taken: bounds the replay at start to some hundred milliseconds. */
    private static final long SNAPSHOT_ENTRIES = 20_000;

    /** The newest entries stay when a snapshot has them, so that a voter that is only a little behind need not take the snapshot. */
    private static final long SPARED_ENTRIES = 256;

    /** What keeps voters from standing at the same time. */
    private static final int SPAN_MS = 500;

    /** A joining node that is silent for this long no longer blocks others. */
    private static final int STAGING_MS = 3_000;

    private RatisSettings() {}

    static RaftProperties of(QuorumConfig config) {
        RaftProperties it = new RaftProperties();
        it.set(RaftConfigKeys.Rpc.TYPE_KEY, QuorumRpcType.class.getName());
        RaftServerConfigKeys.setStorageDir(it, List.of(config.dir().toFile()));
        RaftServerConfigKeys.setRemovedGroupsDir(
                it, config.dir().resolve("removed").toFile());
        // A pause of the whole machine is no reason to close the log for good. That leadership ends by it, is.
        RaftServerConfigKeys.setCloseThreshold(it, TimeDuration.valueOf(3650, TimeUnit.DAYS));

        // A leader speaks each half of the shorter time.
        RaftServerConfigKeys.Rpc.setTimeoutMin(it, ms(config.silenceMs()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(it, ms(config.silenceMs() + SPAN_MS));
        RaftServerConfigKeys.setStagingTimeout(it, ms(STAGING_MS));
        // How long an appender rests when a voter cannot be reached.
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
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(it, bytes(ENTRY_BYTES_MAX));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(it, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(it, bytes(2 * SEGMENT_BYTES));
        RaftServerConfigKeys.Log.setPurgeGap(it, 1);
        // A voter that is away does not keep the log on the disks of the others: it gets a snapshot when it comes back.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(it, true);
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(it, SPARED_ENTRIES);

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
