// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import java.util.List;

/** The rows of the report. A row's name is its feature, a dot, and its interface. */
final class Features {

    /** @param size the rows of the tenfold input. It is chosen so that the job takes a second or two on two cores */
    record Feature(String name, int size, Job job, Job baseline) {}

    /** Rows that need further nodes come last, so that those nodes do not run beside the others. */
    static final List<Feature> ALL = List.of(
            new Feature("produce.kafka", 500_000, KafkaJobs.PRODUCE, CommandJobs.SYNCED_COPY),
            new Feature("produce.java", 500_000, JavaJobs.PRODUCE, KafkaJobs.PRODUCE),
            new Feature("produce.command", 500_000, CommandJobs.PRODUCE, CommandJobs.KCAT_P),
            new Feature("produce.http", 100_000, HttpJobs.PUBLISH, KafkaJobs.PRODUCE_IN_BATCHES),
            new Feature("produce.page", 50_000, PageJobs.PUBLISH, KafkaJobs.PRODUCE_IN_BATCHES),
            new Feature("import-csv.command", 200_000, CommandJobs.IMPORT_CSV, CommandJobs.PYTHON_CSV),
            new Feature("import-json.command", 200_000, CommandJobs.IMPORT_JSON, CommandJobs.PYTHON_JSON),
            new Feature("import-csv.console", 100_000, HttpJobs.CONVERT_CSV, CommandJobs.PYTHON_CONVERT),
            new Feature("consume.kafka", 1_000_000, KafkaJobs.CONSUME, CommandJobs.COPY),
            new Feature("consume.java", 1_000_000, JavaJobs.CONSUME, KafkaJobs.CONSUME),
            new Feature("consume.command", 1_000_000, CommandJobs.CONSUME, CommandJobs.KCAT_C),
            new Feature("consume-json.command", 500_000, CommandJobs.CONSUME_JSON, CommandJobs.KCAT_J),
            new Feature("consume.http", 200_000, HttpJobs.REPLAY, KafkaJobs.CONSUME),
            new Feature("consume.page", 200_000, PageJobs.REPLAY, KafkaJobs.CONSUME),
            new Feature("first-get.command", 500_000, CommandJobs.FIRST_GET, KafkaJobs.CONSUME),
            new Feature("get.http", 100_000, HttpJobs.GET, ViewJobs.POSTGRES_GET),
            new Feature("get.java", 100_000, JavaJobs.GET, ViewJobs.POSTGRES_GET),
            new Feature("get.page", 100_000, PageJobs.GET, ViewJobs.POSTGRES_GET),
            new Feature("search-text.console", 500_000, HttpJobs.SEARCH_TEXT, CommandJobs.GREP_TEXT),
            new Feature("search-field.console", 200_000, HttpJobs.SEARCH_FIELD, CommandJobs.GREP_FIELD),
            new Feature("table-filtered.page", 200_000, PageJobs.FILTERED_TABLE, HttpJobs.SEARCH_FIELD),
            new Feature("table.page", 50_000, PageJobs.TABLE, PageJobs.REPLAY),
            new Feature("table.java", 200_000, JavaJobs.TABLE, KafkaJobs.FILL_MAP),
            new Feature("view.http", 50_000, ViewJobs.BUILD, Postgres.COPY),
            new Feature("query.http", 100_000, ViewJobs.HTTP_PAGE, ViewJobs.POSTGRES_PAGE),
            new Feature("query.java", 100_000, ViewJobs.JAVA_PAGE, ViewJobs.POSTGRES_PAGE),
            new Feature("query.page", 100_000, ViewJobs.CLIENT_JS_PAGE, ViewJobs.POSTGRES_PAGE),
            new Feature("query-counts.http", 100_000, ViewJobs.HTTP_COUNTS, ViewJobs.POSTGRES_COUNTS),
            new Feature("query-search.http", 100_000, ViewJobs.HTTP_SEARCH, ViewJobs.POSTGRES_SEARCH),
            new Feature("query-all.command", 100_000, ViewJobs.COMMAND_ALL, ViewJobs.POSTGRES_ALL),
            new Feature("requests.java", 1_000, JavaJobs.REQUEST, KafkaJobs.ECHO),
            new Feature("requests.page", 1_000, PageJobs.REQUEST, KafkaJobs.ECHO),
            new Feature("schedules.kafka", 50_000, KafkaJobs.SCHEDULE, KafkaJobs.WRITE_AND_READ),
            new Feature("share.kafka", 500_000, KafkaJobs.SHARE, KafkaJobs.CONSUME),
            new Feature("share.java", 50_000, JavaJobs.SHARE, KafkaJobs.SHARE),
            new Feature("share.page", 20_000, PageJobs.SHARE, KafkaJobs.SHARE),
            new Feature("streams.http", 500, HttpJobs.APPEND_TO_STREAM, KafkaJobs.PRODUCE_SINGLY),
            new Feature("streams.java", 500, JavaJobs.APPEND_TO_STREAM, KafkaJobs.PRODUCE_SINGLY),
            new Feature("presence.page", 500, PageJobs.PRESENCE, PageJobs.ANNOUNCE),
            new Feature("registry.http", 500, HttpJobs.REGISTER_SCHEMAS, KafkaJobs.PRODUCE_SINGLY),
            new Feature("encode.command", 100_000, CommandJobs.ENCODE_AVRO, CommandJobs.PYTHON_JSON),
            new Feature("decode.command", 100_000, CommandJobs.DECODE_AVRO, CommandJobs.KCAT_J),
            new Feature("apply.command", 500, OperatorJobs.APPLY, OperatorJobs.CREATE_TOPICS),
            new Feature("topics.console", 500, OperatorJobs.CONSOLE_TOPICS, OperatorJobs.DESCRIBE_TOPICS),
            new Feature("tiered.kafka", 500_000, OperatorJobs.READ_TIERED, KafkaJobs.CONSUME),
            new Feature("mirror.command", 500_000, OperatorJobs.MIRROR, OperatorJobs.KCAT_PIPE),
            new Feature("backup.kafka", 500_000, OperatorJobs.BACK_UP, KafkaJobs.PRODUCE),
            new Feature("restore-topic.command", 500_000, OperatorJobs.RESTORE_TOPIC, CommandJobs.SYNCED_COPY),
            new Feature("restore-node.command", 500_000, OperatorJobs.RESTORE_NODE, CommandJobs.SYNCED_COPY),
            new Feature("beside-bulk.kafka", 100, KafkaJobs.PRODUCE_BESIDE_BULK, KafkaJobs.KAFKA_BESIDE_BULK));

    private Features() {}

    /**
     * Returns the rows that have one of these words as their name, feature or interface; all if there are no words.
     *
     * @throws IllegalArgumentException if a word selects no row
     */
    static List<Feature> select(List<String> words) {
        for (String word : words) {
            if (ALL.stream().noneMatch(it -> matches(it, word))) {
                throw new IllegalArgumentException("no row '" + word + "'; there are "
                        + String.join(", ", ALL.stream().map(Feature::name).toList()));
            }
        }
        return ALL.stream()
                .filter(it -> words.isEmpty() || words.stream().anyMatch(word -> matches(it, word)))
                .toList();
    }

    /** Returns the largest size at which a row runs this job, as its own or as its baseline. */
    static int largestSize(Job job) {
        return ALL.stream()
                .filter(it -> it.job().equals(job) || it.baseline().equals(job))
                .mapToInt(Feature::size)
                .max()
                .orElseThrow();
    }

    static boolean isOnlyABaseline(Job job) {
        return ALL.stream().noneMatch(it -> it.job().equals(job));
    }

    private static boolean matches(Feature feature, String word) {
        return ("." + feature.name() + ".").contains("." + word + ".");
    }
}
