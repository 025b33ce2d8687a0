// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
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
 * @param topics all topics in which it has offsets
 */
record SourceGroup(
        String id,
        int coordinator,
        boolean isShare,
        boolean hasMembers,
        List<String> topics,
        Map<TopicPartition, OffsetFetchResponsePartition> offsets) {
    /** The last version of OffsetFetch that asks for a single group. */
    static final int OFFSET_FETCH_VERSION = 7;

    /** The last version of FindCoordinator that asks for a single key. */
    private static final int FIND_COORDINATOR_VERSION = 3;

    private static final Set<String> WITHOUT_MEMBERS = Set.of("", "Empty", "Dead");

    /**
     * Identifies a group. It includes the type, because share groups and consumer groups store their offsets
     * separately.
     */
    record Key(String id, boolean isShare) {}

    Key key() {
        return new Key(id, isShare);
    }

    boolean hasOffsets() {
        return !offsets.isEmpty();
    }

    /**
     * Returns all groups with members or with offsets in these topics, and the expected ones. Fails unless every
     * coordinator has listed its groups.
     *
     * @param expected the groups that had offsets earlier. They are requested by name if no broker lists them, because
     *     ACLs or a coordinator change can hide a group
     * @param stable whether to fail while a group has uncommitted transactional offsets
     */
    static Future<List<SourceGroup>> read(
            SourceCluster source,
            SourceTopics topics,
            Set<String> names,
            Set<Key> expected,
            boolean stable,
            MirrorNotes notes) {
        boolean lacksCoordinator = Stream.ofNullable(topics.byName().get(Topic.GROUP_METADATA_TOPIC_NAME))
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(partition -> partition.leaderId() < 0);
        if (lacksCoordinator) {
            return Future.failedFuture(MirrorException.retriable("Some groups of the source have no coordinator."));
        }
        Set<Key> unlisted = new HashSet<>(expected);
        Future<List<List<Optional<SourceGroup>>>> listed = MirrorSteps.each(
                topics.brokers(), broker -> source.<ListGroupsResponseData>ask(broker, new ListGroupsRequestData(), 5)
                        .compose(response -> {
                            MirrorException.check("ListGroups at the source", response.errorCode(), null);
                            return MirrorSteps.each(response.groups(), group -> {
                                unlisted.remove(keyOf(group));
                                boolean hasMembers = !WITHOUT_MEMBERS.contains(group.groupState());
                                return read(source, broker, keyOf(group), hasMembers, names, stable, notes);
                            });
                        }));
        return listed.compose(all -> MirrorSteps.each(unlisted, key -> find(source, key, names, stable, notes))
                .map(found -> Stream.concat(all.stream().flatMap(List::stream), found.stream())
                        .flatMap(Optional::stream)
                        .filter(it -> it.hasMembers() || it.hasOffsets() || expected.contains(it.key()))
                        .toList()));
    }

    private static Key keyOf(ListedGroup group) {
        return new Key(
                group.groupId(),
                group.protocolType().equals("share") || group.groupType().equalsIgnoreCase("share"));
    }

    private static Future<Optional<SourceGroup>> find(
            SourceCluster source, Key key, Set<String> names, boolean stable, MirrorNotes notes) {
        return source.<FindCoordinatorResponseData>askAny(
                        new FindCoordinatorRequestData().setKey(key.id()), FIND_COORDINATOR_VERSION)
                .compose(found -> {
                    if (isDenied(key, found.errorCode(), notes)) {
                        return Future.succeededFuture(Optional.empty());
                    }
                    MirrorException.check("Group " + key.id(), found.errorCode(), null);
                    return read(source, found.nodeId(), key, false, names, stable, notes);
                });
    }

    /** Reads a group's offsets from its coordinator. Returns empty if the mirror's login may not describe the group. */
    private static Future<Optional<SourceGroup>> read(
            SourceCluster source,
            int broker,
            Key key,
            boolean hasMembers,
            Set<String> names,
            boolean stable,
            MirrorNotes notes) {
        String id = key.id();
        OffsetFetchRequestData request =
                new OffsetFetchRequestData().setGroupId(id).setTopics(null).setRequireStable(stable);
        Future<OffsetFetchResponseData> fetched = key.isShare()
                ? source.<DescribeShareGroupOffsetsResponseData>ask(
                                broker, ShareOffsets.describe(id), ShareOffsets.VERSION)
                        .map(ShareOffsets::asCommitted)
                : source.<OffsetFetchResponseData>ask(broker, request, OFFSET_FETCH_VERSION)
                        // Brokers before Kafka 2.5 do not support requireStable.
                        .recover(failure -> failure instanceof UnsupportedVersionException
                                ? source.ask(broker, request.setRequireStable(false), OFFSET_FETCH_VERSION)
                                : Future.failedFuture(failure));
        return fetched.map(response -> {
            if (isDenied(key, response.errorCode(), notes)) {
                return Optional.empty();
            }
            List<String> topics =
                    response.topics().stream().map(it -> it.name()).toList();
            return Optional.of(
                    new SourceGroup(id, broker, key.isShare(), hasMembers, topics, offsets(id, response, names)));
        });
    }

    private static boolean isDenied(Key group, short errorCode, MirrorNotes notes) {
        boolean isDenied = errorCode == Errors.GROUP_AUTHORIZATION_FAILED.code();
        if (isDenied) {
            notes.addProblem("Groups are not copied, because the login lacks DESCRIBE on them", group.id());
        }
        return isDenied;
    }

    /** Returns the committed offsets in these topics; throws if the response has an error. */
    static Map<TopicPartition, OffsetFetchResponsePartition> offsets(
            String group, OffsetFetchResponseData response, Set<String> names) {
        if (response.errorCode() != Errors.GROUP_ID_NOT_FOUND.code()) {
            MirrorException.check("Group " + group, response.errorCode(), null);
        }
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
