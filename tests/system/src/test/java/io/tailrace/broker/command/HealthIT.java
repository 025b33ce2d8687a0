// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.backups.Backups;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code tailrace status} and {@code tailrace events} against single nodes whose parts fail. */
final class HealthIT {

    @TempDir
    Path dir;

    private static TypedLine run(BrokerFixture node, String... words) {
        return TypedLine.run(node.address(), new byte[0], words);
    }

    private static String text(BrokerFixture node, String command) {
        return String.join("\n", run(node, command).lines());
    }

    @Test
    void statusAndEventsNeedTheRightToDescribeTheCluster() throws Exception {
        try (BrokerFixture node = BrokerFixture.start(
                dir,
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:admin",
                "http.authentication",
                "none")) {
            for (String command : new String[] {"status", "events"}) {
                TypedLine denied = run(node, command);
                assertThat(denied.code()).isEqualTo(1);
                assertThat(denied.lines()).isEmpty();
                assertThat(denied.complaints()).containsIgnoringCase("authorization failed");
                assertThat(Http.get(node.web() + "v1/admin/" + command).statusCode())
                        .isEqualTo(403);
            }
            assertThat(run(node, "topics").code())
                    .as("the age of the metadata is public")
                    .isZero();
        }
    }

    @Test
    void aNodeThatIsDownLeadsToTheAdviceToAskAnother() throws Exception {
        assertThat(TypedLine.run("127.0.0.1:" + FreePorts.one(), new byte[0], "status")
                        .complaints())
                .contains("nothing listens on", "ask another one");
    }

    @Test
    void aDirectoryThatCannotBeWrittenIsNamed() throws Exception {
        Path second = dir.resolve("second");
        try (BrokerFixture node = BrokerFixture.start(dir, "log.dirs", dir.resolve("first") + "," + second)) {
            assertThat(run(node, "status").code()).isZero();
            // Each start replaces this file.
            Path file = second.resolve("checkpoint-sequence");
            Files.delete(file);
            Files.createDirectories(file.resolve("obstacle"));
            node.restart();

            assertThat(text(node, "status"))
                    .contains("CRITICAL disk-failed", "node 1: the directory " + second, file.toString());
            assertThat(text(node, "events")).contains("disk-failed has begun");
            assertThat(Http.get(node.web() + "readyz").body()).startsWith("ok, but the directory " + second);
        }
    }

    @Test
    void aBackupFailsOnlyOnceItsFirstPointIsOverdue() throws Exception {
        Path obstacle = Files.createFile(dir.resolve("store"));
        Backups backups = new Backups(obstacle);
        try (BrokerFixture node =
                BrokerFixture.start(dir.resolve("patient"), backups.settings("backup.interval.ms", "3600000"))) {
            assertThat(text(node, "status")).doesNotContain("backup-failing").contains("Status:");
        }
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("data"), backups.settings())) {
            eventually(() -> assertThat(text(node, "status"))
                    .contains("CRITICAL backup-failing", "the backup fails: [backup.to]"));
            assertThat(text(node, "status")).doesNotContain(obstacle.toString());

            Files.delete(obstacle);

            eventually(() -> assertThat(text(node, "status")).contains("healthy"));
            assertThat(text(node, "events"))
                    .containsSubsequence("backup-failing has begun", "backup-failing has ended");
        }
    }
}
