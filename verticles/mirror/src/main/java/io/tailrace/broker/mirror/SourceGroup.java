// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * A group of the source, with its offsets in some topics.
 *
 * @param topics all in which it has offsets
 */
record SourceGroup(
        String id,
        int coordinator,
        boolean isShare,
        boolean hasMembers,
        List<String> topics,
        Map<TopicPartition, OffsetFetchResponsePartition> offsets) {
    /** The last version that asks for one group. */
    static final int OFFSET_FETCH_VERSION = 7;

    boolean hasOffsets() {
        return !offsets.isEmpty();
    }

    /**
     * All groups with members, or with offsets in these topics. Fails unless every coordinator has listed its groups.
     *
     * @param stable whether to fail while a transaction has offsets that it may yet commit
     */
    static Future<List<SourceGroup>> read(
            SourceCluster source, SourceTopics topics, Set<String> names, boolean stable, MirrorNotes notes) {
        boolean lacksCoordinator = Stream.ofNullable(topics.byName().get(Topic.GROUP_METADATA_TOPIC_NAME))
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(partition -> partition.leaderId() < 0);
        if (lacksCoordinator) {
            return Future.failedFuture(MirrorException.passing("Some groups of the source have no coordinator."));
        }
        return MirrorSteps.each(topics.brokers(), broker -> source.<ListGroupsResponseData>ask(
                                broker, new ListGroupsRequestData(), 5)
                        .compose(listed -> {
                            MirrorException.check("ListGroups at the source", listed.errorCode(), null);
                            return MirrorSteps.each(
                                    listed.groups(), group -> read(source, broker, group, names, stable, notes));
                        }))
                .map(all -> all.stream()
                        .flatMap(List::stream)
                        .filter(it -> it.hasMembers() || it.hasOffsets())
                        .toList());
    }

    private static Future<SourceGroup> read(
            SourceCluster source, int broker, ListedGroup group, Set<String> names, boolean stable, MirrorNotes notes) {
        String id = group.groupId();
        boolean isShare =
                group.protocolType().equals("share") || group.groupType().equalsIgnoreCase("share");
        boolean hasMembers = !List.of("", "Empty", "Dead").contains(group.groupState());
        OffsetFetchRequestData request =
                new OffsetFetchRequestData().setGroupId(id).setTopics(null).setRequireStable(stable);
        Future<OffsetFetchResponseData> fetched = isShare
                ? source.<DescribeShareGroupOffsetsResponseData>ask(
                                broker, ShareOffsets.describe(id), ShareOffsets.VERSION)
                        .map(ShareOffsets::asCommitted)
                : source.<OffsetFetchResponseData>ask(broker, request, OFFSET_FETCH_VERSION)
                        .recover(failure -> failure instanceof UnsupportedVersionException // before Kafka 2.5
                                ? source.ask(broker, request.setRequireStable(false), OFFSET_FETCH_VERSION)
                                : Future.failedFuture(failure));
        return fetched.map(response -> {
            boolean isDenied = response.errorCode() == Errors.GROUP_AUTHORIZATION_FAILED.code();
            if (isDenied) {
                notes.add("Groups are not copied, because the login lacks DESCRIBE on them", id);
            }
            List<String> topics =
                    response.topics().stream().map(it -> it.name()).toList();
            return new SourceGroup(
                    id, broker, isShare, hasMembers, topics, isDenied ? Map.of() : offsets(id, response, names));
        });
    }

    /** The committed offsets in these topics; throws if the response has an error. */
    static Map<TopicPartition, OffsetFetchResponsePartition> offsets(
            String group, OffsetFetchResponseData response, Set<String> names) {
        MirrorException.check("Group " + group, response.errorCode(), null);
        Map<TopicPartition, OffsetFetchResponsePartition> offsets = new HashMap<>();
        response.topics().stream().filter(topic -> names.contains(topic.name())).forEach(topic -> topic.partitions()
                .forEach(it -> {
                    MirrorException.check("Group " + group, it.errorCode(), null);
                    if (it.committedOffset() >= 0) {
                        offsets.put(new TopicPartition(topic.name(), it.partitionIndex()), it);
                    }
                }));
        return offsets;
    }
}
