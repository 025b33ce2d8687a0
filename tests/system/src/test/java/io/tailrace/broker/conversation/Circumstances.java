// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import io.tailrace.protocol.record.BatchLayout;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Finds the circumstances that make a difference from Kafka harmless in one step only. */
final class Circumstances {

    static final String IN_SESSION = " in a session";
    static final String IN_THE_SECOND_PROTOCOL = " in the second protocol of transactions";
    static final String BY_DURATION = " by duration";
    static final String OF_THE_NAMELESS_GROUP = " for the group without a name";
    static final String AFTER_SILENT_TWINS = " after twins without an answer";
    static final String AFTER_WRONG_ACKS = " after wrong acks";
    static final String AFTER_EARLY_BATCHES = " after batches for a topic that was created later";
    static final String AFTER_NO_PARTITIONS = " after an addition of no partitions";
    static final String AFTER_NEWER_MEMBERS = " after members of the newer protocol";
    static final String AFTER_A_REFUSED_JOIN = " after a join with an inconsistent protocol";
    static final String WITHOUT_A_LOCK = " for records without a lock";
    static final String BEYOND_THE_RECORDS = " beyond the records";
    static final String AFTER_NO_OFFSETS = " after a change of no offsets";
    static final String AFTER_STATE_REQUESTS = " after requests for the state of a share group";
    static final String WITH_ANOTHER_TOPOLOGY = " with another topology";
    static final String WITH_A_MADE_UP_EPOCH = " with a made-up epoch";
    static final String WITH_A_NEGATIVE_LIMIT = " with a negative limit on which Kafka fails";
    static final String WITH_ROOM_FOR_ONE_BATCH = " with room for one batch of several partitions";
    static final String WITHOUT_EFFECT = " for a rule or quota without effect";

    private Circumstances() {}

    /** @param answers of Kafka, to all steps */
    static List<String> of(Conversation conversation, List<Map<String, Object>> answers, int at) {
        Map<String, Object> asked = conversation.steps().get(at).message();
        List<Step> before = conversation.steps().subList(0, at);
        return Stream.of(
                        isPositive(asked.get("session_epoch")) ? IN_SESSION : "",
                        isPositive(asked.get("duration_filter")) ? BY_DURATION : "",
                        isPositive(asked.get("generation_id_or_member_epoch")) ? WITH_A_MADE_UP_EPOCH : "",
                        endsInTheSecondProtocol(conversation.steps().get(at)) ? IN_THE_SECOND_PROTOCOL : "",
                        hasNoEffect(asked) ? WITHOUT_EFFECT : "",
                        conversation.steps().get(at).isForTheNamelessGroup() ? OF_THE_NAMELESS_GROUP : "",
                        before.stream().anyMatch(Circumstances::hasSilentTwins) ? AFTER_SILENT_TWINS : "",
                        before.stream().anyMatch(Circumstances::hasWrongAcks) ? AFTER_WRONG_ACKS : "",
                        hasEarlyBatches(before) ? AFTER_EARLY_BATCHES : "",
                        before.stream().anyMatch(Circumstances::addsNoPartitions) ? AFTER_NO_PARTITIONS : "",
                        before.stream().anyMatch(Circumstances::setsNoOffsets) ? AFTER_NO_OFFSETS : "",
                        has(before, ApiKeys.CONSUMER_GROUP_HEARTBEAT) ? AFTER_NEWER_MEMBERS : "",
                        hasARefusedJoin(before, answers) ? AFTER_A_REFUSED_JOIN : "",
                        has(before, ApiKeys.READ_SHARE_GROUP_STATE) ? AFTER_STATE_REQUESTS : "",
                        changesTheTopology(before, asked) ? WITH_ANOTHER_TOPOLOGY : "",
                        acknowledgesWithoutALock(before, answers, asked) ? WITHOUT_A_LOCK : "",
                        failsOnANegativeLimit(asked, answers.get(at)) ? WITH_A_NEGATIVE_LIMIT : "",
                        hasRoomForOneOfSeveralBatches(asked, answers.get(at)) ? WITH_ROOM_FOR_ONE_BATCH : "",
                        listsOnlyLaterAborts(answers.get(at)) ? BEYOND_THE_RECORDS : "")
                .filter(it -> !it.isEmpty())
                .toList();
    }

    /** A slip gives a rule a host that is no address, or leaves a quota without limits. */
    private static boolean hasNoEffect(Map<String, Object> asked) {
        return Stream.of("creations", "entries")
                .flatMap(field -> asked.get(field) instanceof List<?> items ? items.stream() : Stream.empty())
                .anyMatch(item -> item instanceof Map<?, ?> fields
                        && (List.of().equals(fields.get("ops"))
                                || (fields.get("host") instanceof String host && !host.equals("*"))));
    }

    private static boolean failsOnANegativeLimit(Map<String, Object> asked, Map<String, Object> answer) {
        return asked.get("max_bytes") instanceof Integer limit
                && limit < 0
                && elements(answer, "partitions")
                        .anyMatch(it -> number(it, "error_code") == Errors.UNKNOWN_SERVER_ERROR.code());
    }

    /** The answer in a session may omit the other partitions that have records. */
    private static boolean hasRoomForOneOfSeveralBatches(Map<String, Object> asked, Map<String, Object> answer) {
        long withRecords = elements(answer, "partitions")
                .filter(it -> isPositive(it.get("high_watermark")))
                .count();
        return asked.get("max_bytes") instanceof Integer limit
                && limit < BatchLayout.HEADER_BYTES
                && withRecords >= (isPositive(asked.get("session_epoch")) ? 1 : 2);
    }

    private static boolean endsInTheSecondProtocol(Step step) {
        return step.api() == ApiKeys.END_TXN && step.version() >= 5;
    }

    private static boolean has(List<Step> steps, ApiKeys api) {
        return steps.stream().anyMatch(it -> it.api() == api);
    }

    private static boolean hasARefusedJoin(List<Step> before, List<Map<String, Object>> answers) {
        return IntStream.range(0, before.size())
                .filter(i -> before.get(i).api() == ApiKeys.JOIN_GROUP)
                .anyMatch(i -> number(answers.get(i), "error_code") == Errors.INCONSISTENT_GROUP_PROTOCOL.code());
    }

    private static boolean hasWrongAcks(Step step) {
        return Set.of(2, 7, -2).contains(step.message().getOrDefault("acks", 0));
    }

    private static boolean setsNoOffsets(Step step) {
        return step.api() == ApiKeys.ALTER_SHARE_GROUP_OFFSETS
                && elements(step.message(), "partitions").findAny().isEmpty();
    }

    private static boolean changesTheTopology(List<Step> before, Map<String, Object> asked) {
        Object topology = asked.get("topology");
        return topology != null
                && before.stream()
                        .map(it -> it.message().get("topology"))
                        .filter(Objects::nonNull)
                        .anyMatch(it -> !it.equals(topology));
    }

    /** Whether an acknowledgement begins at a record that Kafka has not delivered, or has confirmed since then. */
    private static boolean acknowledgesWithoutALock(
            List<Step> before, List<Map<String, Object>> answers, Map<String, Object> asked) {
        Set<Long> locked = new HashSet<>();
        for (int i = 0; i < before.size(); i++) {
            if (!answers.get(i).toString().matches("(?s).*error_code=[^0].*")) {
                elements(before.get(i).message(), "acknowledgement_batches")
                        .forEach(it -> locked.removeIf(
                                offset -> offset >= number(it, "first_offset") && offset <= number(it, "last_offset")));
            }
            elements(answers.get(i), "acquired_records")
                    .flatMapToLong(it -> LongStream.rangeClosed(number(it, "first_offset"), number(it, "last_offset")))
                    .forEach(locked::add);
        }
        return elements(asked, "acknowledgement_batches").anyMatch(it -> !locked.contains(number(it, "first_offset")));
    }

    private static boolean listsOnlyLaterAborts(Map<String, Object> answer) {
        long last = elements(answer, "records")
                .mapToLong(it -> number(it, "last_offset"))
                .max()
                .orElse(-1);
        return elements(answer, "aborted_transactions").allMatch(it -> number(it, "first_offset") > last);
    }

    /** Returns the structures in all arrays of this name, at any depth of a message. */
    private static Stream<Map<?, ?>> elements(Object value, String name) {
        if (value instanceof List<?> array) {
            return array.stream().flatMap(it -> elements(it, name));
        }
        if (!(value instanceof Map<?, ?> struct)) {
            return Stream.empty();
        }
        if (struct.get(name) instanceof List<?> array) {
            return array.stream().filter(Map.class::isInstance).<Map<?, ?>>map(it -> (Map<?, ?>) it);
        }
        return struct.values().stream().flatMap(it -> elements(it, name));
    }

    private static long number(Map<?, ?> struct, String name) {
        return struct.get(name) instanceof Number number ? number.longValue() : 0;
    }

    private static boolean hasEarlyBatches(List<Step> steps) {
        List<ApiKeys> apis = steps.stream().map(Step::api).toList();
        int batch = apis.indexOf(ApiKeys.PRODUCE);
        return batch >= 0 && batch < apis.lastIndexOf(ApiKeys.CREATE_TOPICS);
    }

    private static boolean addsNoPartitions(Step step) {
        return step.message().get("v3_and_below_topics") instanceof List<?> topics
                && topics.stream()
                        .allMatch(
                                it -> it instanceof Map<?, ?> topic && List.of().equals(topic.get("partitions")));
    }

    private static boolean hasSilentTwins(Step step) {
        return !step.isAnswered()
                && step.message().get("topic_data") instanceof List<?> topics
                && (hasTwins(topics)
                        || topics.stream()
                                .anyMatch(it -> it instanceof Map<?, ?> topic
                                        && topic.get("partition_data") instanceof List<?> partitions
                                        && hasTwins(partitions)));
    }

    private static boolean hasTwins(List<?> elements) {
        return elements.size() > Set.copyOf(elements).size();
    }

    private static boolean isPositive(Object value) {
        return value instanceof Number number && number.longValue() > 0;
    }
}
