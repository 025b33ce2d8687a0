// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.apache.kafka.common.protocol.ApiKeys.ADD_PARTITIONS_TO_TXN;
import static org.apache.kafka.common.protocol.ApiKeys.ALTER_SHARE_GROUP_OFFSETS;
import static org.apache.kafka.common.protocol.ApiKeys.CONSUMER_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.CREATE_TOPICS;
import static org.apache.kafka.common.protocol.ApiKeys.DELETE_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.DELETE_TOPICS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_LOG_DIRS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_TRANSACTIONS;
import static org.apache.kafka.common.protocol.ApiKeys.END_TXN;
import static org.apache.kafka.common.protocol.ApiKeys.FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.INCREMENTAL_ALTER_CONFIGS;
import static org.apache.kafka.common.protocol.ApiKeys.INIT_PRODUCER_ID;
import static org.apache.kafka.common.protocol.ApiKeys.JOIN_GROUP;
import static org.apache.kafka.common.protocol.ApiKeys.LEAVE_GROUP;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_OFFSETS;
import static org.apache.kafka.common.protocol.ApiKeys.PRODUCE;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_ACKNOWLEDGE;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.STREAMS_GROUP_HEARTBEAT;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;

/** Conversations that show the seldom entries of {@link KnownDifferences} in every run, so that an outdated entry is noticed. */
final class RareConversations {

    /** Each of these shows a seldom entry. The last one fetches from a share-partition that both brokers must load first. */
    static final List<Long> SEEDS = List.of(
            70L, 312L, 7379L, 8009L, 8014L, 8015L, 8025L, 8130L, 8240L, 8247L, 8347L, 8455L, 8735L, 8878L, 8897L, 8934L,
            9308L, 9326L, 9335L, 9554L, 9829L, 9927L, 2701731L, 2703120L, 2706615L, 2708750L, 2710805L);

    /** The written conversations are numbered from here, beyond all seeds that a run can choose. */
    private static final long FIRST_NUMBER = 9_000_000_000L;

    /** Kafka hashes random member ids, and picks our leader about every second time. All repeats agree once in four million runs. */
    private static final int LEADER_REPEATS = 24;

    /** The race between shards for max.bytes is repeated, because one run may happen to match Kafka's order. */
    private static final int RACE_REPEATS = 24;

    private static final String MEMBER = "AAAAAAAAAAAAAAAAAAAAAQ";
    private static final int ACCEPT = 1;
    private static final int RELEASE = 2;

    private RareConversations() {}

    /** Returns the conversation that must end before any other begins, because only Kafka writes to the empty log of groups for it. */
    static Conversation first(Versions versions) {
        return write(FIRST_NUMBER, versions, talk -> {
            createTopics(talk);
            talk.askIn(ALTER_SHARE_GROUP_OFFSETS, 0, "partitions", List.of());
            talk.askIn(DESCRIBE_LOG_DIRS, 4, "topics", null);
        });
    }

    /**
     * Returns a conversation whose responses do not count. It makes a broker's first writes, which load classes and create logs, and can
     * outlast the timeouts of other requests on a busy machine.
     */
    static Conversation warmUp(Versions versions) {
        return write(FIRST_NUMBER - 1, versions, talk -> {
            acquireFourRecords(talk);
            acknowledgeFourRecords(talk, 1, ACCEPT);
            talk.askIn(INIT_PRODUCER_ID, 4, "transactional_id", "~x");
            talk.askIn(JOIN_GROUP, 3, "group_id", "~classic", "member_id", "");
        });
    }

    static List<Conversation> others(Versions versions) {
        List<Consumer<Talk>> subjects = new ArrayList<>(List.of(
                RareConversations::refusedJoin,
                RareConversations::batchBeforeItsTopic,
                RareConversations::pendingMember,
                RareConversations::deletedTopicInASession,
                RareConversations::silentTwins,
                RareConversations::repeatedStaticJoin,
                RareConversations::classicMemberInANewerGroup,
                RareConversations::commitAfterAnAbort,
                RareConversations::additionOfNoPartitions,
                RareConversations::shareGroupWithoutAName,
                RareConversations::repeatedAcknowledgement,
                RareConversations::releasedRecords,
                RareConversations::unknownEndpoints));
        subjects.addAll(Collections.nCopies(LEADER_REPEATS, RareConversations::leaderLeaves));
        subjects.addAll(Collections.nCopies(RACE_REPEATS, RareConversations::shardsRaceForOneBatch));
        List<Conversation> all = new ArrayList<>();
        subjects.forEach(it -> all.add(write(FIRST_NUMBER + 1 + all.size(), versions, it)));
        return all;
    }

    private static Conversation write(long number, Versions versions, Consumer<Talk> subject) {
        Talk talk = new Talk(versions, new Random(0));
        subject.accept(talk);
        return Conversation.of(number, talk.steps());
    }

    private static void createTopics(Talk talk) {
        talk.askIn(CREATE_TOPICS, 7, "topics", List.of("~a", "~b"));
    }

    private static void refusedJoin(Talk talk) {
        talk.askIn(JOIN_GROUP, 3, "protocols", List.of());
        talk.askIn(DESCRIBE_GROUPS, 5);
    }

    private static void batchBeforeItsTopic(Talk talk) {
        talk.askIn(INIT_PRODUCER_ID, 4);
        talk.askIn(PRODUCE, 9, "records", SentBatch.ofProducer(0, 2));
        createTopics(talk);
        talk.askIn(PRODUCE, 9, "records", SentBatch.ofProducer(2, 2));
    }

    /** The rebalance begins while a member is left, because otherwise Kafka's timer for it ends at once. */
    private static void pendingMember(Talk talk) {
        joinTwoMembers(talk);
        talk.on(2).askIn(JOIN_GROUP, 4, "member_id", "");
        talk.on(0).askIn(LEAVE_GROUP, 1, "member_id", memberOn(0));
        talk.on(1).askIn(LEAVE_GROUP, 1, "member_id", memberOn(1));
        talk.askIn(DELETE_GROUPS, 2);
    }

    /** The leader leaves two members behind. */
    private static void leaderLeaves(Talk talk) {
        joinTwoMembers(talk);
        talk.on(2).askIn(JOIN_GROUP, 3, "member_id", "");
        talk.readLater();
        talk.on(0).askIn(LEAVE_GROUP, 1, "member_id", memberOn(0));
        talk.on(1).askIn(JOIN_GROUP, 3, "member_id", memberOn(1));
    }

    private static void joinTwoMembers(Talk talk) {
        talk.on(0).askIn(JOIN_GROUP, 3, "member_id", "");
        talk.on(1).askIn(JOIN_GROUP, 3, "member_id", "");
        talk.readLater();
        talk.on(0).askIn(JOIN_GROUP, 3, "member_id", memberOn(0));
    }

    private static Learned memberOn(int connection) {
        return new Learned(connection + ".member_id", "");
    }

    /** The first partition is empty. So its shard is asked first, and has only records that Kafka would read later. */
    private static void shardsRaceForOneBatch(Talk talk) {
        createTopics(talk);
        talk.askIn(PRODUCE, 9, "index", 1);
        talk.askIn(PRODUCE, 9, "name", "~b", "index", 0);
        talk.askIn(PRODUCE, 9, "name", "~b", "index", 1);
        talk.askIn(FETCH, 12, "max_bytes", 1, "topics", List.of("~a", "~b"), "partitions", List.of(0, 1));
    }

    private static void deletedTopicInASession(Talk talk) {
        createTopics(talk);
        talk.askIn(FETCH, 13, "session_epoch", 0, "topics", List.of("~a", "~b"));
        talk.askIn(DELETE_TOPICS, 5, "topic_names", List.of("~b"));
        talk.askIn(FETCH, 13, "session_id", new Learned("session_id", 0), "session_epoch", 1, "topics", List.of());
    }

    private static void silentTwins(Talk talk) {
        createTopics(talk);
        talk.askIn(PRODUCE, 9, "acks", 0, "partition_data", List.of(0, 0));
        talk.askIn(LIST_OFFSETS, 5);
    }

    private static void repeatedStaticJoin(Talk talk) {
        joinNewerGroup(talk, "~i");
        joinNewerGroup(talk, "~i");
    }

    private static void classicMemberInANewerGroup(Talk talk) {
        joinNewerGroup(talk, null);
        talk.askIn(JOIN_GROUP, 5, "member_id", "");
    }

    private static void joinNewerGroup(Talk talk, String instance) {
        talk.askIn(
                CONSUMER_GROUP_HEARTBEAT,
                1,
                "member_id",
                MEMBER,
                "member_epoch",
                0,
                "instance_id",
                instance,
                "subscribed_topic_names",
                List.of("~a"),
                "topic_partitions",
                List.of());
    }

    private static void commitAfterAnAbort(Talk talk) {
        createTopics(talk);
        talk.askIn(INIT_PRODUCER_ID, 4, "transactional_id", "~x");
        talk.askIn(ADD_PARTITIONS_TO_TXN, 3);
        talk.askIn(END_TXN, 5, "committed", false);
        talk.askIn(END_TXN, 5, "committed", true, "producer_epoch", 0);
    }

    private static void additionOfNoPartitions(Talk talk) {
        createTopics(talk);
        talk.askIn(INIT_PRODUCER_ID, 4, "transactional_id", "~x");
        talk.askIn(ADD_PARTITIONS_TO_TXN, 3);
        talk.askIn(END_TXN, 3, "committed", true);
        talk.on(1).askIn(ADD_PARTITIONS_TO_TXN, 3, "partitions", List.of());
        talk.askIn(DESCRIBE_TRANSACTIONS, 0, "transactional_ids", List.of("~x"));
    }

    private static void shareGroupWithoutAName(Talk talk) {
        talk.askIn(SHARE_FETCH, 1, "group_id", "", "member_id", MEMBER, "topics", List.of());
    }

    private static void repeatedAcknowledgement(Talk talk) {
        acquireFourRecords(talk);
        acknowledgeFourRecords(talk, 1, ACCEPT);
        acknowledgeFourRecords(talk, 2, ACCEPT);
    }

    private static void releasedRecords(Talk talk) {
        acquireFourRecords(talk);
        acknowledgeFourRecords(talk, 1, RELEASE);
        fetchShared(talk, 2);
        acknowledgeFourRecords(talk, 3, RELEASE);
        fetchShared(talk, 4);
    }

    private static void acquireFourRecords(Talk talk) {
        createTopics(talk);
        talk.askIn(
                INCREMENTAL_ALTER_CONFIGS,
                1,
                "resource_type",
                32,
                "resource_name",
                "~g",
                "configs",
                List.of(TopicConversations.change("share.auto.offset.reset", "earliest", 0)));
        talk.askIn(
                SHARE_GROUP_HEARTBEAT,
                1,
                "member_id",
                MEMBER,
                "member_epoch",
                0,
                "subscribed_topic_names",
                List.of("~a"));
        talk.askIn(PRODUCE, 9, "records", SentBatch.plain(4));
        fetchShared(talk, 0);
    }

    private static void fetchShared(Talk talk, int epoch) {
        talk.askIn(
                SHARE_FETCH,
                1,
                "member_id",
                MEMBER,
                "share_session_epoch",
                epoch,
                "max_wait_ms",
                Settling.SHARE_WAIT_MS,
                "acknowledgement_batches",
                List.of());
    }

    private static void acknowledgeFourRecords(Talk talk, int epoch, int type) {
        Object batch = Map.of("first_offset", 0L, "last_offset", 3L, "acknowledge_types", List.of(type));
        talk.askIn(
                SHARE_ACKNOWLEDGE,
                1,
                "member_id",
                MEMBER,
                "share_session_epoch",
                epoch,
                "acknowledgement_batches",
                List.of(batch));
    }

    private static void unknownEndpoints(Talk talk) {
        createTopics(talk);
        Object part = Map.of(
                "subtopology_id", "0",
                "source_topics", List.of("~a"),
                "state_changelog_topics", List.of(),
                "repartition_source_topics", List.of(),
                "copartition_groups", List.of());
        talk.askIn(
                STREAMS_GROUP_HEARTBEAT,
                0,
                "member_id",
                MEMBER,
                "process_id",
                "process",
                "active_tasks",
                List.of(),
                "standby_tasks",
                List.of(),
                "warmup_tasks",
                List.of(),
                "topology",
                Map.of("subtopologies", List.of(part)),
                "endpoint_information_epoch",
                -1);
    }
}
