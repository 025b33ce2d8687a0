// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tools;

import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.node.Ledger;
import io.tailrace.support.Http;
import io.tailrace.support.TestOptions;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The runbooks work as written, one after the other on the same three nodes. */
@Timeout(1800)
@Tag("cluster")
final class RunbooksIT {

    private static final String SCHEMA = "{\"schema\":\"\\\"string\\\"\"}";

    @Test
    void eachRunbookKeepsRecordsGroupsTransactionsUsersAndSchemas() throws Exception {
        try (Guide guide = Guide.open("operations/runbooks.md")) {
            guide.keepListeners();
            guide.follow("## Set up a cluster to practise on");
            Ledger ledger = new Ledger("localhost:" + guide.port(9092), 3);
            ledger.transact();
            String subject = "http://localhost:" + guide.port(8081) + "/subjects/orders-value/versions";
            eventually(() -> assertThat(Http.post(subject, SCHEMA).statusCode()).isEqualTo(200));
            guide.run("in_sync 8081 8082 8083");

            // The runbook would stop the nodes cleanly, which a disaster does not.
            guide.run("kill -9 ${pid[@]}; wait; cp -a data2 old2");
            guide.follow("## Recover from a lost majority");
            assertWhole(ledger, subject);
            ledger.transact();

            guide.run("stop_node 2");
            assertThat(guide.run("! tailrace start -c node2.properties -o log.dirs=old2"))
                    .contains("The cluster was recovered from the nodes 1");
            assertThat(guide.run("! tailrace recover -c node1.properties --confirm 2"))
                    .contains("is in use");

            for (String runbook : List.of("Replace a disk", "Replace a machine", "Restore a cluster")) {
                guide.follow("## " + runbook);
                assertWhole(ledger, subject);
            }
            if (TestOptions.isFull()) {
                guide.follow("## Change the cluster's secret");
                assertWhole(ledger, subject);
            }
        }
    }

    private static void assertWhole(Ledger ledger, String subject) {
        ledger.assertComplete();
        eventually(() -> assertThat(Http.get(subject + "/1").body()).contains("string"));
        try (Admin admin = ledger.admin()) {
            eventually(() -> assertThat(
                            admin.describeMetadataQuorum().quorumInfo().get().voters())
                    .extracting(QuorumInfo.ReplicaState::replicaId)
                    .containsExactly(1, 2, 3));
        }
    }
}
