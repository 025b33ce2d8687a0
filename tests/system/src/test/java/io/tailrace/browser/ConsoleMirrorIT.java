// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.command.TypedLine;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The overview shows a mirror from its start to the switch. */
@Timeout(300)
@Tag("browser")
final class ConsoleMirrorIT {
    @TempDir
    static Path dir;

    @Test
    void showsMirroredAndSkippedTopics() throws Exception {
        try (BrokerFixture source = BrokerFixture.start(dir.resolve("source"));
                BrokerFixture node = BrokerFixture.start(dir.resolve("target"));
                Chromium browser = new Chromium()) {
            source.topic("orders", 2);
            source.topic("payments", 1);
            source.topic("taken", 1);
            node.topic("taken", 1);
            assertThat(TypedLine.run(node.address(), new byte[0], "mirror", source.address())
                            .complaints())
                    .isEmpty();
            assertThat(TypedLine.run(node.address(), new byte[0], "mirror", "switch", "payments", "--quiet-ms", "1")
                            .complaints())
                    .isEmpty();
            browser.open(node.web());
            browser.until(
                    "the mirror",
                    () -> browser.shows("Mirror of " + source.address()) && browser.shows("1 of 2 topics switched"));
            browser.until("what is left out", () -> browser.shows("others of their names: taken"));
            assertThat(browser.find("[data-id='orders']").getText()).contains("following");
            browser.picture("mirror");
            assertThat(browser.complaints()).isEmpty();
        }
    }
}
