// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.DescribeSegments;
import io.tailrace.cluster.config.BrokerConfigKeys;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.config.ConfigSchema;
import io.tailrace.cluster.config.RemoteStorageConfig;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.retention.RetainedSegment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** The remote log has offsets 0 to 25. The leader's segment from 20 to 30 is half uploaded, and each offset has 10 bytes. */
class TieringPlanTest {
    private static final long NOW_MS = 10_000;
    private static final RemoteLog REMOTE = RemoteLog.empty(1, 0)
            .append(object(0, 10), 0)
            .append(object(10, 20), 0)
            .append(object(20, 25), 0);
    private static final List<RetainedSegment> LOCAL = List.of(segment(25, 30), segment(30, 40), segment(40, 45));

    private long localStart = 10;
    private long lastStable = 45;
    private boolean isDiskLow;
    private long quietMs = Long.MAX_VALUE;

    /** KAFKA-20732 and KAFKA-17062. */
    @Test
    void retentionCountsEachByteOnce() {
        assertThat(plan("retention.bytes", "351").startOffset(false)).isZero();
        assertThat(plan("retention.bytes", "350").startOffset(false)).isEqualTo(10);
        assertThat(plan("retention.bytes", "150").startOffset(false))
                .as("also before the upload")
                .isEqualTo(30);
    }

    @Test
    void retentionByTimeIgnoresTheLocalRetention() {
        assertThat(plan("retention.ms", "7999", "local.retention.ms", "1").startOffset(false))
                .isEqualTo(20);
        assertThat(plan("retention.ms", "1", "cleanup.policy", "").startOffset(false))
                .isZero();
    }

    @Test
    void aGapBeforeTheLocalLogDeletesNothing() {
        localStart = 25;
        assertThat(plan().hasGap()).isFalse();
        localStart = 26;
        assertThat(plan().hasGap()).isTrue();
        assertThat(plan().startOffset(false)).isZero();
    }

    @Test
    void uploadsSealedSegmentsOfDecidedTransactions() {
        assertThat(plan().dueSegments()).isEqualTo(LOCAL.subList(0, 2));
        assertThat(plan("local.retention.ms", "100").dueSegments()).isEqualTo(LOCAL);
        assertThat(plan("remote.log.copy.disable", "true").dueSegments()).isEmpty();
        lastStable = 39;
        assertThat(plan().dueSegments()).isEqualTo(LOCAL.subList(0, 1));
    }

    @Test
    void oldTimestampsDoNotMakeTheActiveSegmentDueWhileItIsWritten() {
        quietMs = 99;
        assertThat(plan("local.retention.ms", "100").dueSegments()).isEqualTo(LOCAL.subList(0, 2));
        quietMs = 100;
        assertThat(plan("local.retention.ms", "100").dueSegments()).isEqualTo(LOCAL);
    }

    @Test
    void theCopyLagDelaysUploadsUnlessTheDiskIsLow() {
        assertThat(plan("remote.copy.lag.ms", "6500").dueSegments()).isEqualTo(LOCAL.subList(0, 1));
        assertThat(plan("remote.copy.lag.ms", "-1", "remote.copy.lag.bytes", "150")
                        .dueSegments())
                .isEqualTo(LOCAL.subList(0, 1));
        assertThat(plan("remote.copy.lag.ms", "-1", "local.retention.bytes", "50")
                        .dueSegments())
                .hasSize(2);
        assertThat(plan("remote.copy.lag.ms", "-1").dueSegments()).isEmpty();
        isDiskLow = true;
        assertThat(plan("remote.copy.lag.ms", "-1").dueSegments()).hasSize(2);
    }

    private TieringPlan plan(String... settings) {
        Map<String, String> overrides = new HashMap<>();
        for (int i = 0; i < settings.length; i += 2) {
            overrides.put(settings[i], settings[i + 1]);
        }
        ConfigLayers layers = ConfigLayers.ofStatics(
                ConfigSchema.of(BrokerConfigKeys.defineTopicDefaults(new ConfigDef())), Map.of());
        DescribeSegments.Reply local =
                new DescribeSegments.Reply(Errors.NONE, localStart, lastStable, 45, LOCAL, isDiskLow);
        return new TieringPlan(REMOTE, local, RemoteStorageConfig.of(layers, overrides), NOW_MS, quietMs);
    }

    private static RemoteSpan object(long from, long to) {
        return new RemoteSpan(0, from, to, 10 * (to - from), 100 * to, new RemoteSpan.ObjectRef(0, 0, 0, 0));
    }

    private static RetainedSegment segment(long from, long to) {
        return new RetainedSegment(from, to, 10 * (to - from), 100 * to);
    }
}
