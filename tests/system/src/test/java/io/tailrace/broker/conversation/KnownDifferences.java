// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static io.tailrace.broker.conversation.Circumstances.AFTER_A_REFUSED_JOIN;
import static io.tailrace.broker.conversation.Circumstances.AFTER_EARLY_BATCHES;
import static io.tailrace.broker.conversation.Circumstances.AFTER_NEWER_MEMBERS;
import static io.tailrace.broker.conversation.Circumstances.AFTER_NO_OFFSETS;
import static io.tailrace.broker.conversation.Circumstances.AFTER_NO_PARTITIONS;
import static io.tailrace.broker.conversation.Circumstances.AFTER_SILENT_TWINS;
import static io.tailrace.broker.conversation.Circumstances.AFTER_STATE_REQUESTS;
import static io.tailrace.broker.conversation.Circumstances.AFTER_WRONG_ACKS;
import static io.tailrace.broker.conversation.Circumstances.BEYOND_THE_RECORDS;
import static io.tailrace.broker.conversation.Circumstances.BY_DURATION;
import static io.tailrace.broker.conversation.Circumstances.IN_SESSION;
import static io.tailrace.broker.conversation.Circumstances.IN_THE_SECOND_PROTOCOL;
import static io.tailrace.broker.conversation.Circumstances.OF_THE_NAMELESS_GROUP;
import static io.tailrace.broker.conversation.Circumstances.WITHOUT_A_LOCK;
import static io.tailrace.broker.conversation.Circumstances.WITHOUT_EFFECT;
import static io.tailrace.broker.conversation.Circumstances.WITH_ANOTHER_TOPOLOGY;
import static io.tailrace.broker.conversation.Circumstances.WITH_A_MADE_UP_EPOCH;
import static io.tailrace.broker.conversation.Circumstances.WITH_A_NEGATIVE_LIMIT;
import static io.tailrace.broker.conversation.Circumstances.WITH_ROOM_FOR_ONE_BATCH;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Intended or harmless differences from Apache Kafka, with their reasons. */
final class KnownDifferences {

    /**
     * One reason, for one or more fields.
     *
     * @param what matches all of {@code API field: Kafka's value / ours}
     * @param leavesTraces whether the brokers hold different things from there on, so that the rest of the conversation can't be compared
     * @param isSeldom false if any thousand conversations show it, as the recording does; true if one of the {@link
     *     RareConversations} is needed
     */
    record Known(Pattern what, boolean leavesTraces, boolean isSeldom, String reason) {

        private Known seldomSeen() {
            return new Known(what, leavesTraces, true, reason);
        }
    }

    static final List<Known> ALL = List.of(
            trace(
                    "\\S+ outcome: no answer / an answer",
                    "Every request gets an answer, also one that Kafka fails over in silence."),
            trace(
                    "\\S+ (\\S*error_code|.*partition_error_code): -1 / .*",
                    "Where Kafka fails with an unknown error, ours says what is wrong, or does it."),
            trace(
                    ".* again \\d+.*",
                    "What a request names twice is answered twice. Kafka keeps one of the two, or refuses both."),
            trace(
                    "(METADATA|DESCRIBE_TOPIC_PARTITIONS) topics\\[]\\.error_code: 3 / 0",
                    "A topic that is made because somebody asks for it is in that answer. Kafka says first that there"
                            + " is none."),
            trace(
                            "(CREATE_ACLS|ALTER_CLIENT_QUOTAS) \\S+error_code: 0 / 42" + WITHOUT_EFFECT,
                            "A rule that can never match, or a quota without a limit, is refused. Kafka accepts it.")
                    .seldomSeen(),
            trace(
                    "(ALTER_CLIENT_QUOTAS|LIST_OFFSETS|DESCRIBE_QUORUM) \\S+error_code: (42|3) / \\d+",
                    "What a request names twice is answered twice, where Kafka refuses it."),
            trace(
                            "FETCH session_id: (0 / id\\S+|id\\S+ / 0)",
                            "A fetch session may begin with topics that there are not yet, but not with none.")
                    .seldomSeen(),
            trace(
                            "FETCH responses\\[].*" + WITH_A_NEGATIVE_LIMIT,
                            "Kafka fails the first partition of such a fetch, lists it in a session, and gives the"
                                    + " first batch to the next one.")
                    .seldomSeen(),
            trace(
                            "FETCH responses\\[](\\.partitions\\[](\\.records\\[])?)?: .*" + WITH_ROOM_FOR_ONE_BATCH,
                            "Shards read in parallel, so the fastest one uses up max.bytes. Kafka fills the partitions in"
                                    + " the order of the request.")
                    .seldomSeen(),
            trace(
                            "(JOIN_GROUP|SYNC_GROUP|HEARTBEAT|LEAVE_GROUP|DESCRIBE_GROUPS|OFFSET_COMMIT|(CONSUMER_GROUP_DESCRIBE|DELETE_GROUPS) \\S+error_code: (0 / 69|69 / 0)) ?.*"
                                    + AFTER_NEWER_MEMBERS,
                            "Members of the classic protocol in a group of the newer one hear of its epochs, which grow by other"
                                    + " steps; when only they are left, it is a classic group at once.")
                    .seldomSeen(),
            trace(
                            "DESCRIBE_GROUPS \\S+group_state: Empty / Dead" + AFTER_A_REFUSED_JOIN,
                            "A refused join creates no group. Kafka keeps an empty one.")
                    .seldomSeen(),
            trace(
                            "PRODUCE outcome: no answer / connection closed",
                            "With acks=0 a refusal closes the connection, also one that Kafka passes over.")
                    .seldomSeen(),
            trace(
                            "PRODUCE \\S+error_code: 45 / 0" + AFTER_WRONG_ACKS,
                            "Kafka remembers the sequence of a batch that it refused for its acks, and demands that one.")
                    .seldomSeen(),
            trace(
                            "PRODUCE \\S+error_code: 0 / (3|45|100)" + AFTER_EARLY_BATCHES,
                            "After a refused batch, a new producer has to send that one again, so that no other overtakes"
                                    + " it. The others may get its error.")
                    .seldomSeen(),
            trace(
                            "DELETE_GROUPS \\S+error_code: 68 / 0|DESCRIBE_GROUPS \\S+group_state: Preparing\\S+ / Empty",
                            "A group is empty as soon as its last member has left; Kafka waits for those that were told an"
                                    + " id to join with.")
                    .seldomSeen(),
            known(
                            "FETCH \\S+error_code: 3 / 100" + IN_SESSION,
                            "A topic that is fetched by its id and is no more is an unknown id; Kafka remembers its name.")
                    .seldomSeen(),
            trace("FETCH \\S*error_code: (\\d+ / 29|71 / 0)", "Only nodes of the cluster read as followers."),
            known(
                            "CREATE_TOPICS \\S+(error_code: 4[02] / 3[789]|topic_id: id\\S+ / A+)",
                            "Numbers of partitions and replicas are checked before settings; a topic that is only checked gets"
                                    + " no id.")
                    .seldomSeen(),
            known(
                    "DESCRIBE_CONFIGS \\S+\\.configs\\[]: \\[log.cleaner.threads] / \\[]",
                    "A node's keys without effect here are told if they are set."),
            known("DESCRIBE_PRODUCERS \\S+error_code: 17 / 3", "A topic with an invalid name is one that there is not.")
                    .seldomSeen(),
            trace(
                            "(PRODUCE|FETCH|LIST_OFFSETS|OFFSET_FOR_LEADER_EPOCH|DELETE_RECORDS) .*"
                                    + AFTER_SILENT_TWINS,
                            "What a request names twice is written twice, and with acks=0 no answer tells of it.")
                    .seldomSeen(),
            trace(
                            "SHARE_FETCH error_code: 0 / 42" + OF_THE_NAMELESS_GROUP,
                            "A share group needs a name. Kafka opens a session without one.")
                    .seldomSeen(),
            trace(
                            "(OFFSET_FETCH \\S+error_code: 0 / 25|CONSUMER_GROUP_DESCRIBE \\S+members\\[]: \\[\\S+] / \\[])"
                                    + AFTER_NEWER_MEMBERS,
                            "A pattern of topics is resolved at once, so that members have to give up partitions sooner.")
                    .seldomSeen(),
            trace(
                            "JOIN_GROUP leader: talker-id\\S+ / talker-id\\S+",
                            "After a leader that is gone comes the member that has been there longest; Kafka takes one by"
                                    + " hash.")
                    .seldomSeen(),
            trace(
                            "CONSUMER_GROUP_HEARTBEAT error_code: 111 / 0",
                            "A static member that joins twice with the same member id has lost an answer, and is served.")
                    .seldomSeen(),
            trace(
                            "END_TXN error_code: 48 / 90" + IN_THE_SECOND_PROTOCOL,
                            "A producer that commits what was aborted was too slow, and can begin anew.")
                    .seldomSeen(),
            trace(
                            "(END_TXN|(DESCRIBE|LIST)_TRANSACTIONS) .*" + AFTER_NO_PARTITIONS,
                            "A late request is told to come again, but an answer without partitions has no place for"
                                    + " that.")
                    .seldomSeen(),
            known(
                            "LIST_TRANSACTIONS transaction_states\\[]: \\[[^]]+] / \\[]" + BY_DURATION,
                            "What is not open has no duration; Kafka counts it from 1970.")
                    .seldomSeen(),
            known(
                            "CREATE_TOPICS \\S+value:  5  / 5",
                            "A number is told as one, without the blanks that were written around it.")
                    .seldomSeen(),
            known("PRODUCE \\S+error_code: 87 / 2", "A batch that is cut short is told as corrupt."),
            known(
                            "(JOIN_GROUP|LEAVE_GROUP) (member_id|members\\[]): \\[?id\\S+ / \\[?talker-id\\S+",
                            "Ids of members begin with the client's id, whatever the protocol of their group.")
                    .seldomSeen(),
            known(
                    "(INIT_PRODUCER_ID error_code: 42 / 50|PRODUCE \\S+error_code: (76 / 87|87 / 76)|TXN_OFFSET_COMMIT \\S+error_code: (24|3) / (4[789]|24)"
                            + "|ALTER_USER_SCRAM_CREDENTIALS \\S+error_code: 91 / (33|92)"
                            + "|ALTER_REPLICA_LOG_DIRS \\S+error_code: 57 / 3|CREATE_TOPICS \\S+error_code: 36 / 39"
                            + "|STREAMS_GROUP_HEARTBEAT error_code: (42 / 130|130 / 42|69 / 130)|SHARE_FETCH error_code: 122 / 42)",
                    "Of two things that are wrong, the other one is told."),
            known(
                    "PRODUCE \\S+error_message: text / null",
                    "A refusal by the transaction's coordinator is told by its code alone."),
            known("API_VERSIONS error_code: 42 / 0", "A client that names a node and no cluster is served.")
                    .seldomSeen(),
            trace(
                            "(CONSUMER|SHARE|STREAMS)_GROUP_HEARTBEAT error_code: (0 / 110|110 / 0)"
                                    + "|OFFSET_COMMIT \\S+error_code: 113 / 0" + WITH_A_MADE_UP_EPOCH,
                            "Epochs of groups grow by other steps, so a made-up one may be right in one of them.")
                    .seldomSeen(),
            known(
                            "DESCRIBE_LOG_DIRS \\S+partition_size: .*",
                            "Coordinators write what they need, and when they need it.")
                    .seldomSeen(),
            known(
                    "API_VERSIONS (api_keys|supported_features|finalized_features).*",
                    "Each broker tells the APIs and features that it has."),
            known("UPDATE_FEATURES .*", "Each broker has features of its own."),
            known(
                    "\\S+ \\S+\\.configs\\[flush.messages].*value: 9223372036854775807 / 1",
                    "Records are on disk before they are acknowledged: flush.messages is 1 by default."),
            known(
                    "DESCRIBE_CONFIGS \\S+\\[(consumer|share).assignment.interval.ms]\\S*value: 1000 / 0",
                    "A member that joins gets its part at once."),
            known(
                    "DESCRIBE_CONFIGS \\S+\\[share.delivery.count.limit]\\S*value: 5 / 2147483647",
                    "By default, a share group without a dead letter topic gives up no record."),
            known(
                    "DESCRIBE_CONFIGS \\S+\\[share.isolation.level]\\S*value: read_uncommitted / read_committed",
                    "By default, a share group delivers no aborted record."),
            known(
                    "CONSUMER_GROUP_HEARTBEAT heartbeat_interval_ms.*",
                    "Members of a group that is changing are told to report sooner, so that it settles sooner."),
            known(
                    "(CONSUMER_GROUP_\\w+|LIST_GROUPS) \\S*(epoch|assignment|partitions\\[]|group_state): .*",
                    "A pattern of topics is resolved at once; Kafka does it a moment later, and changes the group once"
                            + " more."),
            trace(
                    "(INITIALIZE|READ|WRITE|DELETE)_SHARE_GROUP_STATE(_SUMMARY)? .*",
                    "What nodes tell each other about share groups is their own business; nobody else may ask."),
            known(
                    "SHARE_GROUP_(HEARTBEAT|DESCRIBE) \\S*assignment\\S*: .*",
                    "The first member of a share group has its partitions at once, and not after some heartbeats."),
            known(
                            "DESCRIBE_SHARE_GROUP_OFFSETS \\S+(start_offset|lag): (-1|\\d+) / \\d+",
                            "A share group has an offset as soon as it reads, which moves past all that it is done with; Kafka"
                                    + " tells both later.")
                    .seldomSeen(),
            known(
                            "(SHARE_ACKNOWLEDGE|SHARE_FETCH) \\S+error_code: (3|42) / 121",
                            "Whatever the reason why a member does not have a record: that is what it is told.")
                    .seldomSeen(),
            trace(
                            "(SHARE_(ACKNOWLEDGE|FETCH) \\S+error_code: 0 / 121|SHARE_FETCH responses\\[]: \\[] / \\[\\S+])"
                                    + WITHOUT_A_LOCK,
                            "Only a member that holds a record can acknowledge it. Kafka confirms acknowledgements of"
                                    + " offsets before the group's start, whoever has finished them.")
                    .seldomSeen(),
            trace(
                            "(SHARE_GROUP_DESCRIBE|DELETE_SHARE_GROUP_OFFSETS) \\S*error_code: 0 / 69"
                                    + AFTER_NO_OFFSETS,
                            "A request that sets no offset creates no share group.")
                    .seldomSeen(),
            trace(
                            "SHARE_FETCH (\\S+current_leader.leader_id: 1 / 0|node_endpoints\\[]: \\[1] / \\[])"
                                    + AFTER_STATE_REQUESTS,
                            "A single node without an advertised address does not name itself as the current leader.")
                    .seldomSeen(),
            trace(
                            "STREAMS_GROUP_HEARTBEAT error_code: 42 / 0" + WITH_ANOTHER_TOPOLOGY,
                            "A streams group without other members accepts another topology.")
                    .seldomSeen(),
            known(
                            "FETCH \\S+aborted_transactions\\[]: \\[\\S+] / \\[]" + BEYOND_THE_RECORDS,
                            "A response lists only the aborted transactions that overlap its records.")
                    .seldomSeen(),
            trace(
                            "SHARE_FETCH responses\\[]: \\[\\S+] / \\[]",
                            "A group that has not begun to read a partition has no records of it; Kafka fails with an unknown"
                                    + " error.")
                    .seldomSeen(),
            trace(
                            "SHARE_FETCH \\S+(\\.records\\[]: \\[\\S+] / \\[]|acquired_records\\[]\\.\\w+: \\d+ / \\d+)",
                            "Records that were delivered before and not accepted come in smaller parts, and without others.")
                    .seldomSeen(),
            known(
                            "SHARE_FETCH \\S+acquired_records\\S*: -\\d+ / \\d+",
                            "Of a negative batch size Kafka makes a range that ends before it begins.")
                    .seldomSeen(),
            known(
                            "DESCRIBE_SHARE_GROUP_OFFSETS \\S+lag: -\\d+ / 0",
                            "A group that was moved behind the end of a partition has nothing left to read, not less than nothing.")
                    .seldomSeen(),
            known(
                            "DELETE_SHARE_GROUP_OFFSETS responses\\[]: \\[] / \\[.*]",
                            "Each topic is answered, also if the group has read none.")
                    .seldomSeen(),
            known(
                    "STREAMS_GROUP_(TOPOLOGY_DESCRIPTION_UPDATE error_code: 35 / \\d+"
                            + "|(HEARTBEAT|DESCRIBE) \\S*topology_description\\S*: .*)",
                    "The broker keeps what members tell of their topology; Kafka needs a plugin for that."),
            known(
                    "STREAMS_GROUP_HEARTBEAT (acceptable_recovery_lag(_legacy)?|task_offset_interval_ms): (0|-1) / \\d+",
                    "Every answer says how far behind a task may be that is warming up."),
            trace(
                            "STREAMS_GROUP_HEARTBEAT heartbeat_interval_ms: 5000 / 100",
                            "Internal topics are there with the answer, and the member comes back for its tasks at once; Kafka"
                                    + " creates them later.")
                    .seldomSeen(),
            known(
                    "STREAMS_GROUP_DESCRIBE \\S+(assignment_epoch: \\S+ / 0|changelog_topics\\[]\\.partitions: 0 / \\d+)",
                    "While topics are missing there is no assignment, and changelog topics have the partitions that they"
                            + " are about to get."),
            known("\\S+ \\S*message: (null|) / text", "Where Kafka tells an error by its code alone, there is a text."),
            known("FIND_COORDINATOR error_message: text / ", "Where all is well there is no text; Kafka writes NONE."),
            known("PRODUCE \\S+error_code: \\d+ / 21", "Wrong acks are refused before the records are looked at."),
            known(
                    "(INCREMENTAL_)?ALTER_CONFIGS \\S+error_code: 4[02] / (3|42)",
                    "That a topic is missing is told before what is wrong with its settings."),
            known(
                    "LIST_OFFSETS \\S+error_code: 35 / 3",
                    "That a topic is missing is told before what is wrong with the question."),
            known(
                    "(PRODUCE|LIST_OFFSETS|DELETE_RECORDS|TXN_OFFSET_COMMIT|OFFSET_COMMIT|OFFSET_DELETE|WRITE_TXN_MARKERS"
                            + "|ALTER_REPLICA_LOG_DIRS) (topics|responses|markers|results)\\[]: \\[] / \\[\\S*]",
                    "A topic that is named without partitions is answered without partitions, not left out."),
            known(
                    "FETCH \\S+(high_watermark|log_start_offset): -1 / \\d+",
                    "With an offset that is out of range comes the range."),
            known(
                    "FETCH \\S+aborted_transactions: \\[] / null",
                    "No list and an empty list of aborted transactions say the same."),
            known(
                            "STREAMS_GROUP_HEARTBEAT partitions_by_user_endpoint: \\[] / null",
                            "No list and an empty list of places say the same.")
                    .seldomSeen(),
            known(
                    "PRODUCE \\S+(log_start_offset: (\\d+ / -1|-1 / \\d+)|log_append_time_ms: \\d+ / -1)",
                    "With a refused or repeated batch the log's start and time may be told or not."),
            known(
                    "DESCRIBE_TRANSACTIONS \\S+transaction_start_time_ms: time / -1",
                    "Only an open transaction has a start."),
            known(
                    "DESCRIBE_QUORUM (nodes|\\S+replica_directory_id).*",
                    "Nodes have no listener for controllers, and each voter tells its directory."),
            known(
                    "(ELECT_LEADERS replica_election_results|ALTER_PARTITION_REASSIGNMENTS responses)\\[]: .* / \\[]",
                    "Topics without an election or a move are left out."),
            known(
                    "ALTER_PARTITION_REASSIGNMENTS allow_replication_factor_change: true / false",
                    "The answer repeats what was asked; Kafka always says true."),
            known(".*: id\\d+\\.\\d+ / id\\d+\\.\\d+", "One of the two has told this id in an earlier answer.")
                    .seldomSeen());

    private KnownDifferences() {}

    private static Known known(String what, String reason) {
        return new Known(Pattern.compile(what, Pattern.DOTALL), false, false, reason);
    }

    private static Known trace(String what, String reason) {
        return new Known(Pattern.compile(what, Pattern.DOTALL), true, false, reason);
    }

    /** @param answers of Kafka, to all steps */
    static Optional<Known> explain(
            Conversation conversation,
            List<Map<String, Object>> answers,
            int at,
            AnswerComparison.Difference difference) {
        String text = conversation.steps().get(at).api() + " " + difference;
        return find(text).or(() -> Circumstances.of(conversation, answers, at).stream()
                .flatMap(it -> find(text + it).stream())
                .findFirst());
    }

    private static Optional<Known> find(String text) {
        return ALL.stream().filter(it -> it.what.matcher(text).matches()).findFirst();
    }
}
