// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import java.util.Map;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Chooses the timeouts of a cluster's nodes. Nodes that share their cores with other tests really miss the defaults. */
final class TimeoutProfile implements BeforeAllCallback, AfterAllCallback {

    private static final Map<String, String> PATIENT = Map.of(
            "node.timeout.ms", "10000",
            "broker.session.timeout.ms", "60000",
            "replica.lag.time.max.ms", "30000",
            "node.demotion.enable", "false");

    /** One flag serves all threads, because no other test runs while it is set. */
    private static volatile boolean isAlone;

    /** Returns true during a test class that {@link RunsAlone}. */
    static boolean isAlone() {
        return isAlone;
    }

    static Map<String, String> settings() {
        return isAlone ? Map.of() : PATIENT;
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        isAlone = true;
    }

    @Override
    public void afterAll(ExtensionContext context) {
        isAlone = !context.getEnclosingTestClasses().isEmpty();
    }
}
