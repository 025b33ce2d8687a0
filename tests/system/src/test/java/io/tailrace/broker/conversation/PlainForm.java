// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The answers of one conversation without the values that differ between any two brokers: ids, times, addresses and the wording
 * of errors.
 *
 * <p>A value that a broker generated is named after the step that first returned it. So a value that only one of two brokers
 * returns shifts no other name. Elements that belong to other conversations are left out.
 */
final class PlainForm {

    private static final Set<String> IDS = Set.of(
            "topic_id",
            "replica_directory_id",
            "client_instance_id",
            "producer_id",
            "ongoing_txn_producer_id",
            "session_id");
    /** The same in every response, so its name will do. */
    private static final Set<String> PLACES = Set.of("cluster_id", "log_dir", "host", "port");

    private static final Set<String> SIZES =
            Set.of("total_bytes", "usable_bytes", "partition_size", "finalized_features_epoch");
    private static final Set<String> WORDING = Set.of(
            "error_message",
            "batch_index_error_message",
            "documentation",
            "status_detail",
            "acknowledge_error_message");
    /** Of groups of the newer protocol: clients only ever hand them back. */
    private static final Set<String> EPOCHS = Set.of("member_epoch", "group_epoch", "assignment_epoch");

    private static final Set<Object> NOTHING = Set.of("", Wire.NO_ID, -1L, 0L, -1, 0, (short) 0);

    private static final Pattern RANDOM_ID =
            Pattern.compile("[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}|^[A-Za-z0-9_-]{22}$");
    /** Names of conversations and of {@link Settling}; not an id that happens to begin like one. */
    private static final Pattern SOMEBODYS =
            Pattern.compile("(?![A-Za-z0-9_-]{22}$)(c\\d+(r1)*-.*|settled-.*)", Pattern.DOTALL);
    /** Between the start of this century's third decade and the year 5138. */
    private static final long FIRST_TIME = 1_700_000_000_000L;

    private static final long LAST_TIME = 100_000_000_000_000L;

    private final String prefix;
    private final Map<Object, String> names = new HashMap<>();
    private int step;
    private ApiKeys api = ApiKeys.API_VERSIONS;
    private int namesOfStep;

    /** @param prefix of the names of this conversation */
    PlainForm(String prefix) {
        this.prefix = prefix;
    }

    /** The answers to a whole conversation. */
    static List<Map<String, Object>> of(Conversation conversation, List<Map<String, Object>> answers) {
        PlainForm form = new PlainForm(conversation.prefix());
        List<Map<String, Object>> plain = new ArrayList<>();
        for (int i = 0; i < answers.size(); i++) {
            plain.add(form.of(i, conversation.steps().get(i).api(), answers.get(i)));
        }
        return plain;
    }

    /** To be called for each answer in the order of the steps. */
    Map<String, Object> of(int stepNumber, ApiKeys answered, Map<String, Object> answer) {
        step = stepNumber;
        api = answered;
        namesOfStep = 0;
        return struct(answered == ApiKeys.FETCH ? withEachTopicOnce(answer) : answer);
    }

    /** Both brokers group only neighbouring partitions of a fetch by their topic, and a session may have them in any order. */
    private static Map<String, Object> withEachTopicOnce(Map<String, Object> answer) {
        if (!(answer.get("responses") instanceof List<?> responses)) {
            return answer;
        }
        Map<String, Map<Object, Object>> topics = new LinkedHashMap<>();
        for (Object response : responses) {
            topics.merge(AnswerComparison.name(response), new LinkedHashMap<>((Map<?, ?>) response), (first, next) -> {
                List<Object> partitions = new ArrayList<>((List<?>) first.get("partitions"));
                partitions.addAll((List<?>) next.get("partitions"));
                first.put("partitions", partitions);
                return first;
            });
        }
        Map<String, Object> merged = new LinkedHashMap<>(answer);
        merged.put("responses", List.copyOf(topics.values()));
        return merged;
    }

    private Map<String, Object> struct(Map<?, ?> told) {
        Map<String, Object> plain = new LinkedHashMap<>();
        told.forEach((name, value) -> plain.put((String) name, value((String) name, value)));
        return plain;
    }

    private Object value(String name, Object told) {
        if (told instanceof Map<?, ?> fields) {
            return struct(fields);
        }
        if (told instanceof List<?> elements) {
            List<Object> plain = new ArrayList<>();
            elements.stream()
                    .filter(this::isOurs)
                    .sorted(Comparator.comparing(this::place))
                    .forEach(it -> plain.add(value(name, it)));
            return plain;
        }
        if (told == null || NOTHING.contains(told)) {
            return told;
        }
        if (WORDING.contains(name)) {
            return "text";
        }
        if (SIZES.contains(name) || api == ApiKeys.DESCRIBE_QUORUM && told instanceof Long) {
            return "size";
        }
        // The number of the quorum's elections depends on how long the broker took to start.
        if (api == ApiKeys.DESCRIBE_QUORUM && name.equals("leader_epoch")) {
            return "epoch";
        }
        if (EPOCHS.contains(name) && told instanceof Integer) {
            return called("epoch " + told);
        }
        if (PLACES.contains(name)) {
            return name;
        }
        if (IDS.contains(name)) {
            return called(told);
        }
        if (told instanceof Long number) {
            return number >= FIRST_TIME && number < LAST_TIME ? "time" : told;
        }
        return told instanceof String text ? text(text) : told;
    }

    /** Elements stand in the order of their names: Kafka's own order is most often that of a hash table. */
    private String place(Object element) {
        String called = AnswerComparison.name(element);
        return names.getOrDefault(called, called);
    }

    private String text(String told) {
        if (!isOurs(told)) {
            return "of another conversation";
        }
        Matcher id = RANDOM_ID.matcher(told.replace(prefix, "~"));
        return id.replaceAll(it -> called(it.group()));
    }

    private String called(Object made) {
        return names.computeIfAbsent(made, it -> "id" + step + "." + ++namesOfStep);
    }

    /** Kafka names a partition without records too, if it has waited for some. */
    private static boolean isWithoutRecords(Map<?, ?> fields) {
        return fields.get("acquired_records") instanceof List<?> acquired
                ? acquired.isEmpty()
                        && NOTHING.contains(fields.get("error_code"))
                        && NOTHING.contains(fields.get("acknowledge_error_code"))
                : fields.get("partitions") instanceof List<?> partitions
                        && partitions.stream()
                                .allMatch(it -> it instanceof Map<?, ?> partition && isWithoutRecords(partition));
    }

    private boolean isOurs(Object element) {
        if (api == ApiKeys.SHARE_FETCH && element instanceof Map<?, ?> fields && isWithoutRecords(fields)) {
            return false;
        }
        if (element instanceof Map<?, ?> fields) {
            boolean isNobodys =
                    api.name().startsWith("LIST_") && (fields.containsValue("") || fields.containsValue("."))
                            || api == ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS && ".".equals(fields.get("user"));
            return !isNobodys
                    && fields.values().stream()
                            .allMatch(it -> !(it instanceof String) && !(it instanceof List<?>) || isOurs(it));
        }
        if (element instanceof List<?> all) {
            return all.isEmpty()
                    || !(all.get(0) instanceof Map<?, ?> first)
                    || !first.containsKey("entity_type")
                    || isOurs(first);
        }
        return !(element instanceof String text)
                || text.startsWith(prefix)
                || !SOMEBODYS.matcher(text).matches();
    }
}
