// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.command.TypedLine;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code kafka-acls.sh}, as the manual has it typed. */
class AclToolIT {

    @TempDir
    Path dir;

    @Test
    void rulesForUsersAndGroupsAreAddedListedAndRemoved() throws Exception {
        try (NodeWithTools node = NodeWithTools.start(
                dir.resolve("data"),
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS")) {
            String[] staff = {"--allow-principal", "Group:staff", "--consumer", "--topic", "orders", "--group", "*"};
            node.ok("kafka-acls", NodeWithTools.with(new String[] {"--add"}, staff));
            node.ok("kafka-acls", "--add", "--allow-principal", "User:alice", "--producer", "--topic", "orders");

            assertThat(node.ok("kafka-acls", "--list", "--topic", "orders"))
                    .anyMatch(line ->
                            line.contains("(principal=Group:staff, host=*, operation=READ, permissionType=ALLOW)"))
                    .anyMatch(line ->
                            line.contains("(principal=User:alice, host=*, operation=WRITE, permissionType=ALLOW)"));
            assertThat(node.ok("kafka-acls", "--list", "--principal", "Group:staff"))
                    .anyMatch(line -> line.contains("resourceType=GROUP, name=*"))
                    .noneMatch(line -> line.contains("User:alice"));

            node.ok("kafka-acls", NodeWithTools.with(new String[] {"--remove", "--force"}, staff));
            List<String> left = node.ok("kafka-acls", "--list");
            assertThat(left)
                    .noneMatch(line -> line.contains("Group:staff"))
                    .anyMatch(line -> line.contains("User:alice"));

            TypedLine added = type(node, "allow", "shop", "read", "--topic", "orders-*");
            assertThat(added.lines()).anyMatch(line -> line.matches("shop +yes +read +topic +orders-\\* +\\*"));
            assertThat(node.ok("kafka-acls", "--list"))
                    .anyMatch(line -> line.contains("name=orders-, patternType=PREFIXED"));
            TypedLine refused = type(node, "allow", "shop", "read", "--topic", "*-eu");
            assertThat(refused.code()).isEqualTo(2);
            assertThat(refused.complaints()).contains("a * can only be at the end of a name");
            assertThat(type(node, "delete", "shop", "--topic", "orders-*").lines())
                    .hasSize(2);
        }
    }

    private static TypedLine type(NodeWithTools node, String... words) {
        return TypedLine.run(node.address(), new byte[0], NodeWithTools.with(new String[] {"rules"}, words));
    }
}
