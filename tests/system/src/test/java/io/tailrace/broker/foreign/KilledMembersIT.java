// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.foreign;

import io.tailrace.broker.BrokerFixture;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stock Java consumers of the consumer protocol whose processes are killed: the others take over from the last commit. Classic members
 * can vanish without a process of their own, and do so in {@code GroupsIT}.
 */
@Timeout(600)
@Tag("cluster")
final class KilledMembersIT {

    @TempDir
    static Path dir;

    @Test
    void othersResumeFromTheOffsetsThatAKilledMemberCommitted() throws Exception {
        try (BrokerFixture node = BrokerFixture.start(
                        dir.resolve("data"),
                        "http.port",
                        "0",
                        "group.consumer.heartbeat.interval.ms",
                        "500",
                        "group.consumer.min.heartbeat.interval.ms",
                        "500",
                        "group.consumer.session.timeout.ms",
                        "10000",
                        "group.consumer.min.session.timeout.ms",
                        "10000");
                ProcessFleet fleet = new ProcessFleet(ProcessFleet.Client.JAVA, node, dir, 6)) {
            fleet.join(3);
            fleet.untilShared("all have joined");
            fleet.kill(1);
            fleet.untilShared("one has died");
            fleet.join(1);
            fleet.untilShared("another has come");
            fleet.leave(1);
            fleet.untilShared("one has left");
            fleet.finish();
        }
    }
}
