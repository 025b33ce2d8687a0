// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import io.tailrace.bench.Clients;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** The jobs of operators: backups, mirrors, tiered storage, and the administration of many topics. */
final class OperatorJobs {

    private static final String SECRET = UUID.randomUUID().toString();
    private static final int PAGE_LOADS = 20;

    /** The short intervals keep the time that a job waits for a timer small. */
    private static final Map<String, String> WITH_BACKUP =
            Map.of("backup.to", "backup", "backup.secret", SECRET, "backup.interval.ms", "100");

    private static final Map<String, String> WITH_STORE = Map.of(
            "remote.storage.to", "store", "remote.storage.secret", SECRET, "log.retention.check.interval.ms", "100");

    static final Job BACK_UP = Job.of("a write until a restore point has it", trial -> {
        trial.moveTo(WITH_BACKUP);
        String topic = trial.newTopic(Map.of());
        var unused = trial.input().keyed();
        trial.timed(() -> {
            KafkaJobs.write(trial, topic);
            awaitRestorePoint(trial);
        });
        trial.expect(trial.input().checksum(), restoredChecksum(trial, topic, restoreNode(trial)));
    });

    static final Job RESTORE_TOPIC = Job.command("tailrace restore topic", trial -> {
        String topic = backedUpTopic(trial);
        String copy = topic + "-copy";
        trial.timed(() -> trial.shell().run("tailrace restore topic " + topic + " --as " + copy));
        trial.atEnd(() -> Clients.deleteTopic(trial.target(), copy));
        trial.expectInputIn(copy);
    });

    static final Job RESTORE_NODE = Job.command("tailrace restore", trial -> {
        String topic = backedUpTopic(trial);
        String script = restoreNode(trial);
        trial.timed(() -> trial.shell().run(script));
        trial.expect(trial.input().checksum(), restoredChecksum(trial, topic, "true"));
    });

    static final Job MIRROR = Job.command("tailrace mirror", trial -> {
        String topic = trial.source();
        String script = "tailrace mirror " + trial.target().bootstrap() + " --topics " + topic;
        trial.moveTo(WITH_STORE);
        Admin admin = admin(trial);
        trial.timed(() -> {
            trial.shell().run(script);
            Trial.await("the copy", () -> admin.listTopics().names().get().contains(topic));
            Trial.await("the records", () -> has(trial, admin, topic, OffsetSpec.latest()));
        });
        trial.expectInputIn(topic);
        trial.shell().run("tailrace mirror stop --delete");
    });

    static final Job KCAT_PIPE = Job.command("kcat, piped to kcat", trial -> {
        String read = "TAILRACE_SERVER=" + trial.target().bootstrap() + " TOPIC=" + trial.source() + "; "
                + CommandJobs.KCAT_CONSUME + " -K '\\t'";
        trial.moveTo(WITH_STORE);
        String topic = trial.newTopic(Map.of());
        trial.timed(() -> trial.shell().set("TOPIC", topic).run("(" + read + ") | " + CommandJobs.KCAT_PRODUCE));
        trial.expectInputIn(topic);
    });

    static final Job READ_TIERED = Job.of("a read from the remote store", trial -> {
        trial.moveTo(WITH_STORE);
        String topic = trial.newTopic(Map.of("remote.storage.enable", "true", "local.retention.ms", "100"));
        // A node keeps the last segment of an idempotent producer for minutes.
        KafkaJobs.write(trial, topic, Map.of("batch.size", 512 << 10, "enable.idempotence", false));
        Admin admin = admin(trial);
        Trial.await("the uploads", () -> has(trial, admin, topic, OffsetSpec.earliestLocal()));
        trial.timed(trial.input().checksum(), () -> KafkaJobs.read(trial, topic));
    });

    static final Job APPLY = Job.command("tailrace apply", trial -> {
        Admin admin = admin(trial);
        List<String> topics = topicNames(trial, admin);
        Files.writeString(
                trial.site().folder().resolve("topics.yaml"),
                topics.stream()
                        .map(name -> "  " + name + ": { partitions: 1 }\n")
                        .collect(Collectors.joining("", "owner: bench-" + UUID.randomUUID() + "\ntopics:\n", "")));
        trial.timed(() -> trial.shell().run("tailrace apply topics.yaml"));
        expectTopics(trial, admin);
    });

    static final Job CREATE_TOPICS = Job.of("Kafka's admin client", trial -> {
        Admin admin = admin(trial);
        List<String> topics = topicNames(trial, admin);
        trial.timed(() -> create(admin, topics));
        expectTopics(trial, admin);
    });

    /** Sends the requests of the console's overview and of its list of topics, for all pages of that list. */
    static final Job CONSOLE_TOPICS = Job.of("the console", trial -> {
        Admin admin = admin(trial);
        create(admin, topicNames(trial, admin));
        int loads = trial.repeats(PAGE_LOADS);
        trial.timed(loads * trial.input().checksum(), () -> {
            long sum = 0;
            for (int i = 0; i < loads; i++) {
                for (String route : List.of("cluster", "status", "groups?size=6")) {
                    trial.http().get("/v1/admin/" + route);
                }
                for (int page = 0; 500 * page < trial.input().size(); page++) {
                    sum += Input.checksum(trial.http()
                            .get("/v1/admin/topics?sort=records&size=500&search=" + Input.MARK + "&page=" + page));
                }
            }
            return sum;
        });
    });

    static final Job DESCRIBE_TOPICS = Job.of("Kafka's admin client: topics and their ends", trial -> {
        Admin admin = admin(trial);
        List<String> topics = topicNames(trial, admin);
        create(admin, topics);
        var ends =
                topics.stream().collect(Collectors.toMap(it -> new TopicPartition(it, 0), it -> OffsetSpec.latest()));
        int loads = trial.repeats(PAGE_LOADS);
        trial.timed(loads * trial.input().checksum(), () -> {
            long sum = 0;
            for (int i = 0; i < loads; i++) {
                admin.describeTopics(topics).allTopicNames().get();
                sum += Input.checksum(
                        admin.listOffsets(ends).all().get().keySet().toString());
            }
            return sum;
        });
    });

    private OperatorJobs() {}

    private static String backedUpTopic(Trial trial) throws Exception {
        trial.moveTo(WITH_BACKUP);
        String topic = trial.unreadTopic(Map.of());
        awaitRestorePoint(trial);
        return topic;
    }

    /** Waits for a restore point that began after this call, by the node's clock. */
    private static void awaitRestorePoint(Trial trial) throws Exception {
        Trial.await("the first restore point", () -> backup(trial).getLong("pointMs") != null);
        JsonObject now = backup(trial);
        long nowMs = now.getLong("pointMs") + now.getLong("ageMs");
        Trial.await("a restore point", () -> backup(trial).getLong("pointMs") > nowMs);
    }

    private static JsonObject backup(Trial trial) throws Exception {
        return new JsonObject(trial.http().get("/v1/admin/backup"));
    }

    /** Returns the script that restores the node's newest point into the folder {@code restored}. */
    private static String restoreNode(Trial trial) {
        trial.shell().set("BACKUP", trial.node().server().folder().resolve("backup"));
        trial.atEnd(() -> trial.shell().run("rm -rf restored"));
        return "unset TAILRACE_SERVER; tailrace restore --from $BACKUP -o log.dirs=$PWD/restored -o backup.secret="
                + SECRET;
    }

    /** The records are not compressed, so their references are readable in the segments. */
    private static long restoredChecksum(Trial trial, String topic, String before) throws Exception {
        return trial.shell()
                .run(before + " && cat restored/" + topic + "-*/*.log")
                .checksum();
    }

    /** Returns true if these offsets of the topic add up to the size of the input. */
    private static boolean has(Trial trial, Admin admin, String topic, OffsetSpec which) throws Exception {
        return Clients.sumOfOffsets(admin, topic, Trial.PARTITIONS, which)
                == trial.input().size();
    }

    private static Admin admin(Trial trial) {
        Admin admin = Clients.admin(trial.target());
        trial.atEnd(admin::close);
        return admin;
    }

    /** Returns a new name for each row. The topics are deleted after the trial. */
    private static List<String> topicNames(Trial trial, Admin admin) {
        String prefix = UUID.randomUUID().toString();
        List<String> names = trial.input()
                .rows()
                .map(row -> prefix + "-" + row.id() + "-" + Input.MARK + row.ref())
                .toList();
        trial.atEnd(() -> admin.deleteTopics(names).all().get());
        return names;
    }

    private static void create(Admin admin, List<String> topics) throws Exception {
        admin.createTopics(topics.stream()
                        .map(name -> new NewTopic(name, Optional.of(1), Optional.empty()))
                        .toList())
                .all()
                .get();
    }

    private static void expectTopics(Trial trial, Admin admin) throws Exception {
        trial.expect(
                trial.input().checksum(),
                Input.checksum(admin.listTopics().names().get().toString()));
    }
}
