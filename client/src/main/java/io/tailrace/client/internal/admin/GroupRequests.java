// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.admin;

import io.tailrace.client.Start;
import io.tailrace.client.internal.consume.GroupAssignment;
import io.tailrace.client.internal.consume.GroupCommits;
import io.tailrace.client.internal.consume.OffsetLookup;
import io.tailrace.client.internal.net.Brokers;
import io.tailrace.client.internal.net.Connections;
import io.tailrace.client.internal.net.Operation;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Sends the admin requests for groups. It runs only on the client's context. */
public final class GroupRequests {

    /** A group of either protocol, as its coordinator describes it. */
    public record Group(String name, String state, List<Member> members) {}

    /** A member of a group, with its current assignment. */
    public record Member(
            String id, Optional<String> instanceId, String clientId, String host, Set<TopicPartition> partitions) {}

    private static final int LIST_VERSION = 5;
    private static final int DESCRIBE_VERSION = 5;
    private static final int CONSUMER_DESCRIBE_VERSION = 1;
    private static final int DELETE_VERSION = 2;
    private static final int SHARE_DESCRIBE_VERSION = 1;
    private static final String DEAD = "Dead";

    private final Brokers brokers;
    private final RequestRetries requests;
    private final Operation operation;

    public GroupRequests(Brokers brokers, Operation operation) {
        this.brokers = brokers;
        this.operation = operation;
        this.requests = new RequestRetries(brokers, operation);
    }

    /**
     * Lists the groups of all nodes, because each node knows only the groups that it coordinates. A retry asks all nodes
     * again, because those of a failed node move to the others.
     */
    public Future<Set<String>> names() {
        return requests.retry(() -> brokers.members().compose(nodes -> {
            List<Future<ListGroupsResponseData>> asked =
                    nodes.keySet().stream().map(this::groupsOf).toList();
            return Future.all(asked).map(all -> {
                Set<String> names = new HashSet<>();
                asked.forEach(one -> one.result().groups().forEach(group -> names.add(group.groupId())));
                return names;
            });
        }));
    }

    private Future<ListGroupsResponseData> groupsOf(int node) {
        return brokers.node(node, Connections.ASK)
                .compose(
                        connection -> connection.<ListGroupsResponseData>ask(new ListGroupsRequestData(), LIST_VERSION))
                .compose(response -> {
                    Throwable refusal = RequestRetries.refusal(response.errorCode(), null);
                    return refusal == null ? Future.succeededFuture(response) : Future.failedFuture(refusal);
                });
    }

    public Future<Group> describe(String name) {
        return requests.<ConsumerGroupDescribeResponseData>ask(
                        () -> brokers.coordinator(name),
                        new ConsumerGroupDescribeRequestData().setGroupIds(List.of(name)),
                        CONSUMER_DESCRIBE_VERSION,
                        response -> refusal(
                                name,
                                response.groups().get(0).errorCode(),
                                response.groups().get(0).errorMessage()))
                .map(response -> group(response.groups().get(0)))
                .recover(failure ->
                        failure instanceof GroupIdNotFoundException || failure instanceof UnsupportedVersionException
                                ? classic(name).recover(none -> shared(name, none))
                                : Future.failedFuture(failure));
    }

    private static Group group(ConsumerGroupDescribeResponseData.DescribedGroup found) {
        return new Group(
                found.groupId(),
                found.groupState(),
                found.members().stream()
                        .map(member -> {
                            Set<TopicPartition> partitions = new HashSet<>();
                            member.assignment().topicPartitions().forEach(topic -> topic.partitions()
                                    .forEach(partition ->
                                            partitions.add(new TopicPartition(topic.topicName(), partition))));
                            return new Member(
                                    member.memberId(),
                                    Optional.ofNullable(member.instanceId()),
                                    member.clientId(),
                                    member.clientHost(),
                                    partitions);
                        })
                        .toList());
    }

    /** Describes a share group, if that explains why no other kind of group was found. */
    private Future<Group> shared(String name, Throwable notFound) {
        if (!(notFound instanceof GroupIdNotFoundException)) {
            return Future.failedFuture(notFound);
        }
        return requests.<ShareGroupDescribeResponseData>ask(
                        () -> brokers.coordinator(name),
                        new ShareGroupDescribeRequestData().setGroupIds(List.of(name)),
                        SHARE_DESCRIBE_VERSION,
                        response -> refusal(name, response.groups().get(0).errorCode(), null))
                .map(response -> response.groups().get(0))
                .map(found -> new Group(
                        name,
                        found.groupState(),
                        found.members().stream().map(GroupRequests::member).toList()))
                .recover(failure -> Future.failedFuture(
                        failure instanceof GroupIdNotFoundException || failure instanceof UnsupportedVersionException
                                ? notFound
                                : failure));
    }

    private static Member member(ShareGroupDescribeResponseData.Member member) {
        Set<TopicPartition> partitions = new HashSet<>();
        member.assignment().topicPartitions().forEach(topic -> topic.partitions()
                .forEach(partition -> partitions.add(new TopicPartition(topic.topicName(), partition))));
        return new Member(member.memberId(), Optional.empty(), member.clientId(), member.clientHost(), partitions);
    }

    private Future<Group> classic(String name) {
        return requests.<DescribeGroupsResponseData>ask(
                        () -> brokers.coordinator(name),
                        new DescribeGroupsRequestData().setGroups(List.of(name)),
                        DESCRIBE_VERSION,
                        response -> response.groups().get(0).groupState().equals(DEAD)
                                ? new GroupIdNotFoundException("there is no group " + name)
                                : refusal(name, response.groups().get(0).errorCode(), null))
                .map(response -> {
                    DescribeGroupsResponseData.DescribedGroup found =
                            response.groups().get(0);
                    return new Group(
                            name,
                            found.groupState(),
                            found.members().stream()
                                    .map(member -> new Member(
                                            member.memberId(),
                                            Optional.ofNullable(member.groupInstanceId()),
                                            member.clientId(),
                                            member.clientHost(),
                                            GroupAssignment.partitions(member.memberAssignment())))
                                    .toList());
                });
    }

    public Future<Void> delete(String name) {
        return requests.<DeleteGroupsResponseData>ask(
                        () -> brokers.coordinator(name),
                        new DeleteGroupsRequestData().setGroupsNames(List.of(name)),
                        DELETE_VERSION,
                        response -> response.results().stream()
                                .flatMap(it -> Optional.ofNullable(refusal(name, it.errorCode(), null)).stream())
                                .findFirst()
                                .orElse(null))
                .mapEmpty();
    }

    private @Nullable Throwable refusal(String group, short code, @Nullable String message) {
        if (code == Errors.NOT_COORDINATOR.code()) {
            brokers.forgetCoordinator(group);
        }
        return RequestRetries.refusal(code, message);
    }

    private GroupCommits commits(String group) {
        return new GroupCommits(brokers, group, Start.earliest(), partition -> false);
    }

    public Future<Map<TopicPartition, Long>> committed(String group) {
        return requests.retry(() -> commits(group).committed(List.of()));
    }

    public Future<Map<TopicPartition, Long>> lag(String group) {
        // A share group has no committed offsets.
        return committedLag(group)
                .compose(lag -> !lag.isEmpty()
                        ? Future.succeededFuture(lag)
                        : new ShareGroupRequests(brokers, operation, group, Map.of(), Map.of())
                                .lag()
                                .recover(failure -> failure instanceof UnsupportedVersionException
                                        ? Future.succeededFuture(lag)
                                        : Future.failedFuture(failure)));
    }

    private Future<Map<TopicPartition, Long>> committedLag(String group) {
        return committed(group).compose(committed -> ends(committed.keySet()).map(ends -> {
            Map<TopicPartition, Long> lag = new HashMap<>();
            committed.forEach((partition, offset) ->
                    lag.put(partition, Math.max(0, ends.getOrDefault(partition, offset) - offset)));
            return lag;
        }));
    }

    private Future<Map<TopicPartition, Long>> ends(Collection<TopicPartition> partitions) {
        return new OffsetLookup(brokers).find(partitions, Start.latest());
    }

    public Future<Void> skip(String group, TopicPartition partition, long offset) {
        return requests.write(
                () -> brokers.coordinator(group), () -> commits(group).skip(partition, offset));
    }

    public Future<Void> reset(String group, Map<TopicPartition, Long> offsets) {
        return requests.write(
                () -> brokers.coordinator(group), () -> commits(group).reset(offsets));
    }
}
