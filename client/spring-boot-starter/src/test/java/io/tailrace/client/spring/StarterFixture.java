// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import io.tailrace.testing.InMemoryBroker;
import org.junit.jupiter.api.AfterEach;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** An application with the starter, and a broker in memory. */
abstract class StarterFixture {

    final InMemoryBroker broker = InMemoryBroker.start();

    final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(TailraceAutoConfiguration.class, TailraceActuatorAutoConfiguration.class))
            .withPropertyValues("tailrace.bootstrap-servers=" + broker.address());

    @AfterEach
    void closeBroker() {
        broker.close();
    }
}
