// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import io.tailrace.testing.InMemoryBroker;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class InMemoryCasesTest extends BrokerCases {

    private static final InMemoryBroker BROKER = InMemoryBroker.start();

    @AfterAll
    static void stop() {
        BROKER.close();
    }

    @Override
    String address() {
        return BROKER.address();
    }

    @Override
    String web() {
        return BROKER.web();
    }
}
