// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * One of Apache Kafka's tools. Each has an identical script in {@code bin} and {@code bin/windows}, which passes on its
 * own name.
 *
 * @param name the script's name, without {@code .sh} or {@code .bat}
 * @param main the main class; empty if Tailrace implements the script itself
 * @param jars the directory with its jars
 */
record KafkaTool(String name, String main, Jars jars) {

    /** Folders of jars beside {@code tailrace.jar}. */
    enum Jars {
        TOOLS("kafka-tools"),
        /** Kafka Connect and Kafka Streams. The jars of {@link #TOOLS} precede them on the class path. */
        ECOSYSTEM("ecosystem");

        final String folder;

        Jars(String folder) {
            this.folder = folder;
        }
    }

    static final String SERVER_START = "kafka-server-start";
    static final String SERVER_STOP = "kafka-server-stop";
    static final String STORAGE = "kafka-storage";
    static final String RUN_CLASS = "kafka-run-class";
    static final String DUMP_LOG = "kafka-dump-log";

    private static final String TOOLS = "org.apache.kafka.tools.";
    private static final String CONNECT = "org.apache.kafka.connect.";

    private static final Map<String, KafkaTool> ALL = new LinkedHashMap<>();

    static {
        add(SERVER_START, "");
        add(SERVER_STOP, "");
        add("zookeeper-server-start", "");
        add("zookeeper-server-stop", "");
        add("zookeeper-shell", "");
        add(STORAGE, "kafka.tools.StorageTool");
        add(RUN_CLASS, "");
        add("kafka-topics", TOOLS + "TopicCommand");
        add("kafka-console-producer", TOOLS + "ConsoleProducer");
        add("kafka-console-consumer", TOOLS + "consumer.ConsoleConsumer");
        add("kafka-consumer-groups", TOOLS + "consumer.group.ConsumerGroupCommand");
        add("kafka-groups", TOOLS + "GroupsCommand");
        add("kafka-share-groups", TOOLS + "consumer.group.ShareGroupCommand");
        add("kafka-console-share-consumer", TOOLS + "consumer.ConsoleShareConsumer");
        add("kafka-verifiable-share-consumer", TOOLS + "VerifiableShareConsumer");
        add("kafka-share-consumer-perf-test", TOOLS + "ShareConsumerPerformance");
        add("kafka-configs", "kafka.admin.ConfigCommand");
        add("kafka-acls", TOOLS + "AclCommand");
        add("kafka-get-offsets", TOOLS + "GetOffsetShell");
        add("kafka-delete-records", TOOLS + "DeleteRecordsCommand");
        add("kafka-log-dirs", TOOLS + "LogDirsCommand");
        add(DUMP_LOG, TOOLS + "DumpLogSegments");
        add("kafka-transactions", TOOLS + "TransactionsCommand");
        add("kafka-reassign-partitions", TOOLS + "reassign.ReassignPartitionsCommand");
        add("kafka-leader-election", TOOLS + "LeaderElectionCommand");
        add("kafka-metadata-quorum", TOOLS + "MetadataQuorumCommand");
        add("kafka-cluster", TOOLS + "ClusterTool");
        add("kafka-features", TOOLS + "FeatureCommand");
        add("kafka-broker-api-versions", TOOLS + "BrokerApiVersionsCommand");
        add("kafka-client-metrics", TOOLS + "ClientMetricsCommand");
        add("kafka-delegation-tokens", TOOLS + "DelegationTokenCommand");
        add("kafka-producer-perf-test", TOOLS + "ProducerPerformance");
        add("kafka-consumer-perf-test", TOOLS + "ConsumerPerformance");
        add("kafka-e2e-latency", TOOLS + "EndToEndLatency");
        add("kafka-verifiable-producer", TOOLS + "VerifiableProducer");
        add("kafka-verifiable-consumer", TOOLS + "VerifiableConsumer");
        add("kafka-replica-verification", TOOLS + "ReplicaVerificationTool");
        add("kafka-jmx", TOOLS + "JmxTool");
        add("kafka-streams-groups", TOOLS + "streams.StreamsGroupCommand");
        add("kafka-streams-application-reset", TOOLS + "StreamsResetter");
        addEcosystem("connect-standalone", CONNECT + "cli.ConnectStandalone");
        addEcosystem("connect-distributed", CONNECT + "cli.ConnectDistributed");
        addEcosystem("connect-mirror-maker", CONNECT + "mirror.MirrorMaker");
        addEcosystem("connect-plugin-path", TOOLS + "ConnectPluginPath");
    }

    private static void add(String name, String main) {
        ALL.put(name, new KafkaTool(name, main, Jars.TOOLS));
    }

    private static void addEcosystem(String name, String main) {
        ALL.put(name, new KafkaTool(name, main, Jars.ECOSYSTEM));
    }

    /** Returns all tools by name. */
    static Map<String, KafkaTool> all() {
        return ALL;
    }

    static Optional<KafkaTool> named(String name) {
        return Optional.ofNullable(ALL.get(name));
    }

    /**
     * Returns the tool for {@code kafka-run-class}. Classes in {@code kafka.*} are matched by simple name, because many
     * have moved since tutorials were written.
     */
    static KafkaTool ofClass(String main) {
        if (main.startsWith("kafka.")) {
            String simple = main.substring(main.lastIndexOf('.'));
            Optional<KafkaTool> moved = ALL.values().stream()
                    .filter(tool -> tool.main().endsWith(simple))
                    .findFirst();
            if (moved.isPresent()) {
                return moved.get();
            }
        }
        return new KafkaTool(RUN_CLASS, main, main.startsWith(TOOLS) ? Jars.TOOLS : Jars.ECOSYSTEM);
    }
}
