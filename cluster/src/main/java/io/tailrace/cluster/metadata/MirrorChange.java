// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * A change that the mirror, which copies topics from another cluster, asks the controller to make. Each is stored as
 * metadata records that all releases can read.
 */
public sealed interface MirrorChange {
    /** Replaces the settings of the mirror. An empty map stops it. Answered by {@link ControllerReply.Done}. */
    record Define(Map<String, String> settings) implements MirrorChange {
        /** Omits the values, which include the credentials for the source cluster. */
        @Override
        public String toString() {
            return "Define" + settings.keySet();
        }
    }

    /**
     * Creates a topic for imported records, which rejects producers. Answered by {@link ControllerReply.Done}.
     *
     * @param source the ids of the source's cluster and topic, as {@link ImportState#source(String, Uuid)} joins them
     */
    record Create(ControllerRequest.NewTopic topic, String source) implements MirrorChange {}

    /** Changes the mirror's persistent state, {@link ImportState#MARKS}. Answered by {@link ControllerReply.Done}. */
    record Mark(Map<String, String> set, List<String> removed) implements MirrorChange {}

    /**
     * Stops importing these topics from their source, and opens them to producers. Each partition gets a leader epoch
     * above the source's. Answered by {@link ControllerReply.Done}.
     */
    record Switch(List<SwitchedTopic> topics) implements MirrorChange {}

    /**
     * One topic that stops being imported and is opened to producers.
     *
     * @param switchedAt the sum of the partitions' end offsets at that moment
     * @param sourceEpoch the highest leader epoch that the source is known to have
     */
    record SwitchedTopic(Uuid topicId, long switchedAt, int sourceEpoch) {}
}
