// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import io.tailrace.broker.BrokerFixture;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The packages that are built on the protocol, with their default options, on a node without settings. */
@Timeout(600)
final class StockPackagesIT {

    @TempDir
    static Path dir;

    private static BrokerFixture node;

    @BeforeAll
    static void start() {
        node = BrokerFixture.start(dir);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void aYjsDocumentOpensAfterSeveralSnapshots() throws Exception {
        StreamPackages.check("yjs", node.httpPort());
    }

    @Test
    void theProducersFullBatchesAreStored() throws Exception {
        StreamPackages.check("largeBatches", node.httpPort());
    }

    @Test
    void bothClientsReadManyMessagesInOneCall() throws Exception {
        StreamPackages.check("tinyMessages", node.httpPort());
        StreamPackages.readWithPython(new StreamClient(node.httpPort()).base() + "tinyMessages", 25_000);
    }

    @Test
    void anAiSdkAnswerWithAnImageArrivesWhole() throws Exception {
        StreamPackages.check("aiSdk", node.httpPort());
    }

    @Test
    void aTanStackChatKeepsItsHistory() throws Exception {
        StreamPackages.check("tanStack", node.httpPort());
    }

    @Test
    void aMaterializedStateHasAllChanges() throws Exception {
        StreamPackages.check("state", node.httpPort());
    }
}
