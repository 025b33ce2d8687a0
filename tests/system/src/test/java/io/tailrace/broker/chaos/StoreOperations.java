// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.chaos.Anomaly.Kind;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The changes that an operator makes to the remote store. A node is killed during each.
 *
 * @param settings the settings that a later cluster needs to read the store
 */
record StoreOperations(SecuredCluster cluster, NodeFaults nodes, StorageFaults storage, Map<String, String> settings) {

    static final String SECRET = "remote.storage.secret";

    private static final String PREVIOUS_SECRETS = "remote.storage.previous.secrets";
    private static final TopicPartition RECALLED = new TopicPartition("recalled", 0);

    /** Brings a tiered topic back to the local disks. It must keep all records, and lose its objects. */
    void recall(Random random) throws Exception {
        Referee referee = cluster.referee;
        String topic = RECALLED.topic();
        cluster.createTopic(topic, 1, SecuredCluster.tiered(2_048, -1));
        Random values = new Random(random.nextLong());
        referee.retry(topic + " has records", () -> write(values));
        referee.await(
                "records of " + topic + " have left the leader",
                () -> cluster.offset(RECALLED, OffsetSpec.earliestLocal()) > 0 ? "" : "none has");
        List<String> before = records();

        referee.retry("the recall begins", () -> isTiered() ? cluster.command("tiering", "recall", topic) : "");
        nodes.kill(random);
        new ClusterStatus(cluster).awaitWhole();
        referee.await("the recall has ended", () -> isTiered() ? "the topic is still tiered" : "");
        referee.await(
                "the objects of " + topic + " are gone",
                () -> String.join(", ", storage.objects(RECALLED).values()));

        List<String> after = records();
        if (!after.equals(before)) {
            referee.report(Kind.WRONG_RESULT, topic + " had the records " + before + ", and has " + after);
        }
        referee.await(topic + " is deleted", () -> {
            if (!cluster.admin().listTopics().names().get().contains(topic)) {
                return "";
            }
            cluster.admin().deleteTopics(List.of(topic)).all().get();
            return "it was still listed";
        });
    }

    private boolean write(Random random) throws Exception {
        try (var producer = new KafkaProducer<>(
                cluster.client(SecuredCluster.APP), new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int i = 0; i < 20; i++) {
                byte[] value = new byte[500];
                random.nextBytes(value);
                producer.send(new ProducerRecord<>(RECALLED.topic(), value)).get(30, TimeUnit.SECONDS);
            }
        }
        return true;
    }

    private List<String> records() throws InterruptedException {
        return cluster.read(List.of(RECALLED)).stream()
                .map(it -> it.offset() + "=" + Arrays.hashCode(it.value()))
                .toList();
    }

    private boolean isTiered() throws Exception {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, RECALLED.topic());
        return Boolean.parseBoolean(cluster.admin()
                .describeConfigs(List.of(topic))
                .all()
                .get()
                .get(topic)
                .get("remote.storage.enable")
                .value());
    }

    /** Adds or changes the secret by a rolling restart. The cluster that attaches the bucket gets only the new one. */
    void changeSecret(Random random) throws Exception {
        String secret = "the secret number " + random.nextLong();
        cluster.setForNextStarts(Map.of(SECRET, secret, PREVIOUS_SECRETS, settings.getOrDefault(SECRET, "none")));
        settings.put(SECRET, secret);
        nodes.rollingRestart(random);
        nodes.kill(random);
        new ClusterStatus(cluster).awaitWhole();
        cluster.referee.await("all objects have the new secret", () -> {
            String status = cluster.command("tiering", "status");
            List<String> lines =
                    status.lines().filter(it -> it.contains("secret")).toList();
            return status.contains("no object needs " + PREVIOUS_SECRETS) ? "" : "the status says " + lines;
        });
    }
}
