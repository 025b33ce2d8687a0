// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The source is another node. */
final class MirrorIT extends MirrorCases {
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

    @Override
    AutoCloseable startSource(Path dir, int port, String listeners, String... settings) {
        return BrokerFixture.start(
                dir.resolve("data"),
                Stream.concat(Stream.of("listeners", listeners), Stream.of(settings))
                        .toArray(String[]::new));
    }
}
