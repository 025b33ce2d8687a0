// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.streams.Topology.TopicSpec;
import java.util.List;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;

/**
 * The answer to a StreamsGroupHeartbeat.
 *
 * @param missingTopics the internal topics that the handler must create before it responds
 */
public record StreamsHeartbeatAnswer(StreamsGroupHeartbeatResponseData response, List<TopicSpec> missingTopics)
        implements GroupAnswer {}
