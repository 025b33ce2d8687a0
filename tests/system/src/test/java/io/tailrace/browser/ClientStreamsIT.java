// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.gateway.TokenIssuer;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests of {@code client.js} in {@code streams-on-a-node.js}. */
@Timeout(300)
@Tag("browser")
final class ClientStreamsIT {

    @Test
    void durableStreamsWorkOnARealNode(@TempDir Path dir) throws Exception {
        Path checks = NodeTools.file("ws").getParent().getParent();
        try (TokenIssuer issuer = TokenIssuer.start(dir)) {
            String node = issuer.broker().web();
            assertThat(NodeTools.run(checks, "node", "--test-reporter=tap", "streams-on-a-node.js", node))
                    .contains("# fail 0")
                    .doesNotContain("# pass 0");
        }
    }
}
