// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.support.Eventually.eventually;
import static io.tailrace.support.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.access.Certificates;
import io.tailrace.support.Command;
import io.tailrace.support.TestOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The launcher starts a node in a memory limit of 1 GiB. Many pages subscribe, and then thousands stop reading. Needs root. */
@Tag("cluster")
@Timeout(900)
@EnabledIf(TestOptions.IS_FULL)
@RunsAlone
final class MemoryLimitIT {

    /** Loopback would otherwise buffer megabytes for each stalled page, so that the node would queue nothing. */
    private static final String SLOW_LINKS =
            "ip link set lo up && for way in r w; do echo 4096 16384 65536 > /proc/sys/net/ipv4/tcp_${way}mem; done && exec \"$@\"";

    /** Node and clients run in a network namespace of their own. */
    @ParameterizedTest
    @ValueSource(strings = {"plain", "plain-64", "tls", "tls-64"})
    void healthyClientsGetEveryRecord(String variant, @TempDir Path dir) throws Exception {
        assumeTrue(variant.matches(System.getProperty("tailrace.limit", ".*")));
        try (Cgroup group = Cgroup.create("memory")) {
            Files.writeString(group.file("memory.max", "memory.limit_in_bytes"), Long.toString(1L << 30));
            System.out.print(Command.of(
                            "unshare",
                            "-n",
                            "sh",
                            "-c",
                            SLOW_LINKS,
                            "sh",
                            Command.jdkTool("java"),
                            "-Xmx2g",
                            "-XX:+UseSerialGC",
                            "-cp",
                            System.getProperty("java.class.path"),
                            MemoryLimitIT.class.getName(),
                            variant,
                            dir.toString(),
                            group.folder().toString())
                    .run()
                    .assertSuccess());
        }
    }

    public static void main(String[] args) throws Exception {
        String variant = args[0];
        Path dir = Path.of(args[1]);
        Cgroup group = new Cgroup(Path.of(args[2]));
        SafepointLog log = new SafepointLog(dir.resolve("pauses"));
        List<String> command = new ArrayList<>(List.of(
                "sh",
                "-c",
                "echo $$ > \"$0\" && exec \"$@\"",
                group.file("cgroup.procs").toString()));
        command.addAll(
                GatewayNode.launcher(log.flag() + (variant.endsWith("64") ? " -XX:ActiveProcessorCount=64" : "")));
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 1)) {
            GatewayNode node = GatewayNode.start(
                    cluster, 1, command, variant.startsWith("tls") ? new Certificates(dir).identity("node") : null);
            node.awaitHealthy();
            Callable<String> pauses = log.watch();
            try (HealthyClients healthy = new HealthyClients(node)) {
                subscribe(node, healthy);
                stall(node, healthy);
                node.assertUnharmed();
                System.out.printf(
                        "%s: at most %d MiB resident; %s; %d warnings of blocked threads%n",
                        variant,
                        node.statusMib("VmHWM"),
                        pauses.call(),
                        cluster.printed(1).stream()
                                .filter(it -> it.contains("has been blocked"))
                                .count());
            } finally {
                System.out.println(cluster.outputs());
            }
        }
    }

    private static void subscribe(GatewayNode node, HealthyClients healthy) throws Exception {
        Crowd.prepare(node);
        try (Crowd crowd = new Crowd(node)) {
            AtomicInteger admitted = new AtomicInteger();
            Crowd.inParallel(12_300, i -> admitted.addAndGet(crowd.follow(i < 12_000 ? 3 : 100) ? 1 : 0));
            healthy.exchange(20, 4_000);
            System.out.printf(
                    "%d of 12300 pages are admitted; utilization %.2f%n", admitted.get(), node.memory("utilization"));
        }
        awaitRecovery(node);
    }

    private static void stall(GatewayNode node, HealthyClients healthy) throws Exception {
        try (Crowd crowd = new Crowd(node)) {
            Crowd.inParallel(3_000, i -> until(() -> crowd.open(healthy.subscription()) != null));
            healthy.exchange(200, 4_000);
            System.out.printf(
                    "%.0f MB wait for stalled pages; %.0f pages were closed%n",
                    node.memory("bytes{use=\"queues\"}") / 1e6, node.memory("evictions"));
        }
        awaitRecovery(node);
    }

    private static void awaitRecovery(GatewayNode node) {
        eventually(() -> assertThat(node.memory("utilization")).isLessThan(0.02));
        node.awaitHealthy();
    }
}
