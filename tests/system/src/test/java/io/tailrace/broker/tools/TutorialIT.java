// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tools;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.tools.Installation.Result;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Golden;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The commands of Kafka tutorials, letter by letter except for the ports. */
@Tag("cluster")
class TutorialIT {

    private static Installation installation;
    private static String address;

    @BeforeAll
    static void startAsTheQuickstartDoes() throws Exception {
        installation = Installation.unpack();
        address = "localhost:" + FreePorts.one();
        assertThat(type("bin/kafka-storage.sh random-uuid").strip()).hasSize(22);
        assertThat(type("bin/kafka-storage.sh format --standalone -t id -c config/server.properties"))
                .contains("nothing to format");
        assertThat(type("bin/zookeeper-server-start.sh config/zookeeper.properties"))
                .contains("no ZooKeeper");
        type("bin/kafka-server-start.sh -daemon ./config/server.properties --override listeners=PLAINTEXT://" + address
                + " --override http.port=0");
        Path log = installation.home().resolve("logs/server.log");
        await().atMost(Duration.ofSeconds(120)).until(() -> {
            String text = Files.readString(log);
            assertThat(text).doesNotContain("tailrace: ", "Error: ");
            return text.contains("Ctrl-C stops it");
        });
    }

    @AfterAll
    static void stopAsTheQuickstartDoes() throws Exception {
        try {
            type("bin/kafka-server-stop.sh");
            assertThat(Files.readString(installation.home().resolve("logs/server.log")))
                    .contains("stopped cleanly");
            assertThat(installation.type("bin/tailrace stop", "").code())
                    .as("there is none any more")
                    .isOne();
        } finally {
            installation.close();
        }
    }

    @Test
    void recordsGoInAndComeOutByTheCommandsOfATutorial() throws Exception {
        assertThat(type("bin/kafka-topics.sh --create --topic my-topic --bootstrap-server " + address
                        + " --replication-factor 1 --partitions 3"))
                .contains("Created topic my-topic.");
        assertThat(type("bin/kafka-topics.sh --bootstrap-server " + address + " --describe --topic my-topic"))
                .contains("PartitionCount: 3", "Partition: 2\tLeader: 1");
        Result produced = installation.type(
                "bin/kafka-console-producer.sh --broker-list=" + address + " --topic my-topic", "Hello\nWorld\n");
        assertThat(produced.code()).as(produced.printed()).isZero();
        assertThat(type("bin/kafka-console-consumer.sh --bootstrap-server " + address
                        + " --topic my-topic --from-beginning --max-messages 2"))
                .contains("Hello", "World");
        assertThat(type("bin/kafka-run-class.sh kafka.tools.GetOffsetShell --broker-list " + address
                        + " --topic my-topic"))
                .contains("my-topic:2:");
    }

    @Test
    void aLogIsDumpedWhileItIsWrittenTo() throws Exception {
        String records = ("x".repeat(1000) + "\n").repeat(300);
        Result produced = installation.type(
                "bin/kafka-console-producer.sh --bootstrap-server " + address + " --topic dumped", records);
        assertThat(produced.code()).as(produced.printed()).isZero();
        assertThat(type("bin/kafka-dump-log.sh --files data/dumped-0/00000000000000000000.log"))
                .contains(" lastOffset: 299 ");
    }

    @Test
    void aCommandForZooKeeperPrintsItsReplacement() throws Exception {
        Result refused = installation.type("bin/kafka-topics.sh --zookeeper localhost:2181 --list", "");
        assertThat(refused.code()).isOne();
        assertThat(refused.printed())
                .contains("bin/kafka-topics.sh --list --bootstrap-server localhost:9092")
                .doesNotContain("\tat ");
    }

    /** Connect is no part of an installation. */
    @Test
    void aToolWithoutJarsSaysWhereToGetThem() throws Exception {
        Result refused = installation.type("bin/connect-standalone.sh conf/connect-standalone.properties", "");
        assertThat(refused.code()).isOne();
        assertThat(refused.printed()).contains("Apache Kafka's own distribution", "dependency:copy@ecosystem");
    }

    @Test
    void aTopicWithThreeReplicasFailsOnASingleNodeWithAdvice() throws Exception {
        Result refused = installation.type(
                "bin/kafka-topics.sh --create --topic three --bootstrap-server " + address
                        + " --replication-factor 3 --partitions 3",
                "");
        assertThat(refused.code()).isOne();
        assertThat(refused.printed().strip())
                .contains("Ask for fewer replicas, or start more nodes.")
                .hasLineCount(1);
    }

    /** A beginner should see no warning that needs no action. */
    @Test
    void theStartOfOneNodeWarnsOfNothing() throws Exception {
        assertThat(installation.home().resolve("logs/server.log"))
                .content()
                .contains("serves after")
                .doesNotContainIgnoringCase("warn")
                .doesNotContainIgnoringCase("error");
    }

    @Test
    void aHeapAndACollectorOfOnesOwnAreTaken() throws Exception {
        assertThat(type("TAILRACE_JVM_OPTS='-Xmx64m -XX:+UseG1GC' bin/tailrace nodes -b " + address))
                .startsWith("NODE")
                .hasLineCount(2);
    }

    /** As ssh sends it along to machines that do not have it. */
    @Test
    void aLocaleThatIsNotInstalledChangesNoLetter() throws Exception {
        String key =
                "LC_ALL=xx_YY.UTF-8 bin/tailrace produce letters -b " + address + " -k \"$(printf 'cl\\303\\251')\"";
        assertThat(installation.type(key, "x\n").code()).isZero();
        assertThat(type("bin/tailrace consume letters -e --json -b " + address)).contains("\"key\":\"cl\u00e9\"");
    }

    /** The command, the script and the variables are those of its KafkaContainer; ports and folders are this machine's. */
    @Test
    void theImagesEntryPointStartsANodeForTestcontainers() throws Exception {
        Files.copy(
                Golden.REPOSITORY.resolve("conf/container/entrypoint"),
                installation.home().resolve("bin/entrypoint"),
                StandardCopyOption.COPY_ATTRIBUTES);
        int port = FreePorts.inARow(3);
        String printed = type(
                """
                export CLUSTER_ID=4L6g3nShT-eMCtK--X86sw KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=broker,controller
                export KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:%1$d,BROKER://0.0.0.0:%2$d,CONTROLLER://0.0.0.0:%3$d
                export KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
                export KAFKA_INTER_BROKER_LISTENER_NAME=BROKER KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
                export KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:%3$d KAFKA_LOG_FLUSH_INTERVAL_MESSAGES=9223372036854775807
                export KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=1
                export KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR=1 KAFKA_TRANSACTION_STATE_LOG_MIN_ISR=1
                export KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0 KAFKA_LOG_DIRS=container
                export TAILRACE_KAFKA_VARIABLES=true TAILRACE_HTTP_PORT=0 PATH="$PWD/bin:$PATH"
                entrypoint sh -c 'while [ ! -f starter.sh ]; do sleep 0.1; done; ./starter.sh' > container.log 2>&1 &
                printf '#!/bin/sh\\nexport KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:%1$d,BROKER://localhost:%2$d\\nentrypoint\\n' > starter
                chmod 755 starter && mv starter starter.sh
                until grep 'Transitioning from RECOVERY to RUNNING' container.log; do kill -0 $! && sleep 0.1 || break; done
                entrypoint kafka-cluster.sh cluster-id --bootstrap-server localhost:%1$d && entrypoint groups -b localhost:%1$d
                """
                        .formatted(port, port + 1, port + 2));
        assertThat(printed).contains("Transitioning from RECOVERY", "Cluster ID: 4L6g3nShT-eMCtK--X86sw", "GROUP");
    }

    @Test
    void outputThatFindsNoRoomIsNoSuccess() throws Exception {
        Result full = installation.type("bin/tailrace version > /dev/full", "");
        assertThat(full.code()).isOne();
        assertThat(full.printed()).contains("not all of the output could be written");
    }

    /** No record comes after the first, so that a write cannot show that the pipe is closed. */
    @Test
    void aCommandEndsWithThePipeThatReadsIt() throws Exception {
        assertThat(installation
                        .type("bin/tailrace produce heads -b " + address, "one\n")
                        .code())
                .isZero();
        for (String how : List.of("", " --group readers")) {
            assertThat(type("bin/tailrace consume heads -b " + address + how + " | head -n 1"))
                    .contains("one");
        }
        assertThat(type("bin/tailrace consume none -b " + address + " | head -n 0"))
                .contains("there is no topic none yet");
        assertThat(type("LC_ALL=C.UTF-8 bin/tailrace help | head -n 1; bin/tailrace help | true"))
                .startsWith("Usage");
    }

    @Test
    void invalidInputCreatesNoTopic() throws Exception {
        Result refused = installation.type("bin/tailrace produce unwanted --json -b " + address, "{\"value\":1}\n");
        assertThat(refused.code()).isOne();
        assertThat(refused.printed()).startsWith("tailrace: line 1: \"value\" must be a string");
        assertThat(type("bin/tailrace topics -b " + address)).doesNotContain("unwanted");
    }

    private static String type(String line) throws Exception {
        Result done = installation.type(line, "");
        assertThat(done.code()).as(line + ": " + done.printed()).isZero();
        return done.printed();
    }
}
