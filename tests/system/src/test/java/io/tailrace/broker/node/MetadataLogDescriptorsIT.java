// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static io.tailrace.support.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.NodeProcess;
import io.tailrace.broker.StockClients;
import io.tailrace.support.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The metadata log needs a new segment while the process cannot open any file. */
@Tag("cluster")
@Timeout(300)
@EnabledOnOs(OS.LINUX)
final class MetadataLogDescriptorsIT {

    @Test
    void theLogWaitsForADescriptor(@TempDir Path dir) throws Exception {
        try (NodeProcess node = NodeProcess.start(dir, NodeJvm.SMALL);
                Admin admin = StockClients.at(node.address()).admin()) {
            append(admin, 0).get();
            limitOpenFiles(node, 3);

            KafkaFuture<Void> last = KafkaFuture.completedFuture(null);
            for (int round = 1; !isWaiting(node); round++) {
                last.get();
                KafkaFuture<Void> next = append(admin, round);
                until(() -> next.isDone() || isWaiting(node));
                last = next;
            }
            limitOpenFiles(node, 4_096);

            last.get();
            append(admin, 0).get();
            assertThat(node.isAlive()).isTrue();
        }
    }

    private static boolean isWaiting(NodeProcess node) throws IOException {
        return Pattern.compile("log_inprogress.*Too many open files; retrying")
                .matcher(node.output())
                .find();
    }

    /** Adds 600 KB to the metadata log. */
    private static KafkaFuture<Void> append(Admin admin, int round) {
        List<ClientQuotaAlteration.Op> rate = List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e6 + round));
        return admin.alterClientQuotas(IntStream.range(0, 20)
                        .mapToObj(i -> new ClientQuotaAlteration(
                                new ClientQuotaEntity(Map.of("client-id", i + "x".repeat(30_000))), rate))
                        .toList())
                .all();
    }

    private static void limitOpenFiles(NodeProcess node, int limit) throws Exception {
        Command.of("prlimit", "--pid", "" + node.pid(), "--nofile=" + limit + ":")
                .run()
                .assertSuccess();
    }
}
