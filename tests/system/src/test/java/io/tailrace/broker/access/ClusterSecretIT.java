// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.support.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The secrets and stores with which a node starts and joins. {@code RollingCertificatesIT} changes them under load. */
@Tag("cluster")
final class ClusterSecretIT {

    private static final String OLD = "the old secret of this test";
    private static final String NEW = "the new secret of this test";

    @TempDir
    Path dir;

    @Test
    void theStatusNamesAMismatchUntilTheNodeJoins() throws Exception {
        try (ClusterProcesses nodes = new ClusterProcesses(dir, 2)) {
            nodes.launch(1, "cluster.begin.nodes", "1", "cluster.secret", OLD, "cluster.accepted.secret", NEW);
            nodes.awaitServing();
            nodes.launch(2, "cluster.begin.nodes", "1", "cluster.secret", NEW, "node.storage", "none");
            nodes.eventually(() -> assertThat(status(nodes))
                    .contains("secret-mismatch", nodes.clusterPort(2) + " does not accept this node's cluster.secret"));
            nodes.eventually(() -> assertThat(nodes.printed(2))
                    .anyMatch(it -> it.contains(nodes.clusterPort(1) + " has another cluster.secret")));
            nodes.kill(2);

            // A stateless node never has data, and release 0.6.0 started with such a key store.
            nodes.launch(
                    2,
                    "cluster.begin.nodes",
                    "1",
                    "cluster.secret",
                    NEW,
                    "cluster.accepted.secret",
                    OLD,
                    "node.storage",
                    "none",
                    "listeners",
                    "PLAINTEXT://" + nodes.address(2) + ",SSL://127.0.0.1:" + FreePorts.one(),
                    "ssl.keystore.location",
                    storeWithoutKey(),
                    "ssl.keystore.password",
                    Certificates.PASSWORD);
            nodes.eventually(() ->
                    assertThat(status(nodes)).contains("certificate-unusable").doesNotContain("secret-mismatch"));
        }
    }

    @Test
    void onlyANewClusterRejectsAnEmptySecretFileOrKeyStore() throws Exception {
        Path data = dir.resolve("data");
        String empty = Files.writeString(dir.resolve("secret"), "\n").toString();
        assertThatThrownBy(() -> BrokerFixture.start(data, "cluster.secret.file", empty))
                .hasMessageContaining(empty + " is empty");
        assertThatThrownBy(() -> BrokerFixture.start(
                        data,
                        "listeners",
                        "SSL://127.0.0.1:0",
                        "ssl.keystore.location",
                        storeWithoutKey(),
                        "ssl.keystore.password",
                        Certificates.PASSWORD))
                .hasMessageContaining("there is no private key");

        BrokerFixture.start(data).close();
        try (BrokerFixture node = BrokerFixture.start(data, "cluster.secret.file", empty)) {
            node.topic("served", 1);
        }
    }

    private String storeWithoutKey() throws Exception {
        return new Certificates(dir).trusting("keyless").toString();
    }

    private static String status(ClusterProcesses nodes) {
        return String.join(
                "\n",
                TypedLine.run(nodes.address(1), new byte[0], "status", "--json").lines());
    }
}
