// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/** A change of the metadata by a mirror. Each becomes records that all releases can read. */
public sealed interface MirrorChange {
    /** Replaces the settings of the mirror. An empty map stops it. Answered by {@link ControllerReply.Done}. */
    record Define(Map<String, String> settings) implements MirrorChange {
        /** Omits the values, which include the source's login. */
        @Override
        public String toString() {
            return "Define" + settings.keySet();
        }
    }

    /**
     * Creates a topic that rejects producers from its first moment. Answered by {@link ControllerReply.Done}.
     *
     * @param source as in {@link ImportState}
     */
    record Create(ControllerRequest.NewTopic topic, String source) implements MirrorChange {}

    /** Changes entries of {@link ImportState#MARKS}. Answered by {@link ControllerReply.Done}. */
    record Mark(Map<String, String> set, List<String> removed) implements MirrorChange {}

    /** Ends following: each topic begins leader epochs of its own and accepts writes. Answered by {@link ControllerReply.Done}. */
    record Switch(List<SwitchedTopic> topics) implements MirrorChange {}

    /**
     * One topic of a switch.
     *
     * @param switchedAt as in {@link ImportState}
     * @param sourceEpoch the highest leader epoch that the source is known to have
     */
    record SwitchedTopic(Uuid topicId, long switchedAt, int sourceEpoch) {}
}
