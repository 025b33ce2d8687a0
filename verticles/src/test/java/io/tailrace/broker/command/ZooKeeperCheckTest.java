// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers of compose files with ZooKeeper never become separate clusters in silence. */
final class ZooKeeperCheckTest {

    private static final String REPLICAS = "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR";

    @TempDir
    Path dir;

    @Test
    void aNewNodeThatIsOneOfSeveralStopsAndNamesTheSetting() {
        assertThatThrownBy(() -> Preflight.check(broker(2, Map.of())))
                .isInstanceOf(RefusedException.class)
                .hasMessageContainingAll("separate cluster", "KAFKA_CONTROLLER_QUORUM_VOTERS");
        assertThatThrownBy(() -> ZooKeeperCheck.check(broker(1, Map.of(REPLICAS, "3"))))
                .isInstanceOf(RefusedException.class);
    }

    @Test
    void aNodeThatMayBeTheOnlyOneStartsAndSaysThatItRunsAlone() {
        assertThat(ZooKeeperCheck.check(broker(1, Map.of())))
                .get()
                .asString()
                .contains("runs alone", "controller.quorum.voters");
        assertThat(ZooKeeperCheck.check(broker(1001, Map.of(REPLICAS, "1")))).isPresent();
    }

    @Test
    void aNodeWithDataKeepsStarting() throws IOException {
        Files.createFile(dir.resolve("meta.properties"));
        assertThat(ZooKeeperCheck.check(broker(2, Map.of()))).isPresent();
    }

    @Test
    void theNamedSettingFormsOneCluster() {
        BrokerConfig config =
                broker(2, Map.of("KAFKA_CONTROLLER_QUORUM_VOTERS", "1@kafka1:9093,2@kafka2:9093,3@kafka3:9093"));
        assertThat(config.cluster().bootstrap()).hasSize(3);
        assertThat(ZooKeeperCheck.check(config)).isEmpty();
    }

    private BrokerConfig broker(int id, Map<String, String> more) {
        Map<String, String> variables = new HashMap<>(more);
        variables.put("TAILRACE_KAFKA_VARIABLES", "true");
        variables.put("KAFKA_BROKER_ID", Integer.toString(id));
        variables.put("KAFKA_ZOOKEEPER_CONNECT", "zoo1:2181");
        variables.put("KAFKA_LOG_DIRS", dir.toString());
        return new ConfigLoader().environment(variables).load();
    }
}
