// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.LogLines;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The source is another node. */
@Tag("slow")
final class MirrorIT extends SwitchCases {
    @Test
    void needsTheRightToAlterRulesToo(@TempDir Path dir) throws Exception {
        String[] open = {
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "allow.everyone.if.no.acl.found",
            "true"
        };
        try (BrokerFixture node = BrokerFixture.start(dir, open);
                MirrorClients client = new MirrorClients(node.address())) {
            AclBinding onlySettings = new AclBinding(
                    new ResourcePattern(ResourceType.CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL),
                    new AccessControlEntry("User:ANONYMOUS", "*", AclOperation.ALTER_CONFIGS, AclPermissionType.ALLOW));
            client.admin.createAcls(List.of(onlySettings)).all().get();
            assertThat(client.mirror("status")).startsWith("No mirror runs");
            assertThat(client.rejected("stop")).contains("authorization failed");
        }
    }

    @Test
    void leavesTheReserveOfADiskToReplication(@TempDir Path dir) throws Exception {
        // Below the producers' limit, and well above the half of it that followers may use.
        long reserve = dir.toFile().getUsableSpace() / 2 * 3;
        try (BrokerFixture old = BrokerFixture.start(dir.resolve("source"));
                BrokerFixture node =
                        BrokerFixture.start(dir.resolve("target"), "log.dir.min.free.bytes", Long.toString(reserve));
                MirrorClients source = new MirrorClients(old.address());
                MirrorClients target = new MirrorClients(node.address())) {
            source.write(source.topic("large", 1), "v", 5);
            target.mirror(source.address);
            eventually(() ->
                    assertThat(target.status()).containsPattern("large +following +1 +5 .*log.dir.min.free.bytes"));
        }
    }

    @Override
    AutoCloseable startSource(Path dir, int port, String listeners, String... settings) {
        return BrokerFixture.start(
                dir.resolve("data"),
                Stream.concat(Stream.of("listeners", listeners), Stream.of(settings))
                        .toArray(String[]::new));
    }

    @Test
    void theStoredLoginOutlivesARotationOfTheSecret() throws Exception {
        TopicPartition partition = source.topic("rotated", 1);
        Path data = dir.resolve("rotating");
        try (BrokerFixture old = BrokerFixture.start(data, "cluster.secret", "old");
                MirrorClients clients = new MirrorClients(old.address())) {
            clients.mirror(
                    "127.0.0.1:" + plainLoginPort,
                    "--topics",
                    "rotated",
                    "--source-login",
                    "mover:" + PASSWORD,
                    "--skip",
                    "groups,rules,quotas");
        }
        try (LogLines log = new LogLines(MirrorCommands.class.getName()).withInfo();
                BrokerFixture both =
                        BrokerFixture.start(data, "cluster.secret", "new", "cluster.accepted.secret", "old");
                MirrorClients clients = new MirrorClients(both.address())) {
            eventually(() -> assertThat(log.messages()).anyMatch(it -> it.contains("the login is now stored")));
            clients.awaitCopy("rotated");
        }
        source.write(partition, "v", 3);
        try (BrokerFixture fresh = BrokerFixture.start(data, "cluster.secret", "new");
                MirrorClients clients = new MirrorClients(fresh.address())) {
            eventually(() -> assertThat(clients.end(partition)).isEqualTo(3));
        }
    }
}
