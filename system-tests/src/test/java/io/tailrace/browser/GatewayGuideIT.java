// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.tailrace.broker.tools.Guide;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Follows the first example of docs/gateway.md with a real nginx, and then chats in its page. */
@Timeout(400)
@Tag("browser")
final class GatewayGuideIT {

    @Test
    void leadsFromNothingToAPrivateChatBehindAProxy() throws Exception {
        try (Guide guide = Guide.open("gateway.md")) {
            guide.run("PATH=$PATH:/usr/sbin");
            assumeFalse(guide.run("command -v nginx || true").isBlank(), "nginx is not installed");
            try {
                guide.follow("## A private chat behind a proxy");
                chat(guide);
            } finally {
                if (Files.exists(guide.dir().resolve("nginx.pid"))) {
                    guide.run("kill $(cat nginx.pid)"); // it has left the shell's processes
                }
            }
        }
    }

    private static void chat(Guide guide) throws Exception {
        String site = "http://localhost:" + guide.port(8088) + "/";
        guide.run("seq 20 | sed s/^/team:/ | tailrace produce chat -K :");
        try (Chromium mira = new Chromium();
                Chromium zoe = new Chromium()) {
            mira.open(site + "?user=mira&room=team");
            zoe.open(site + "?user=zoe&room=team");
            mira.until("the last messages", () -> mira.count("li") == 20);
            mira.named("button", "Older messages").click();
            mira.until("the first one", () -> mira.shows("mira: Hello"));
            zoe.find("input").sendKeys("Hi, Mira\n");
            mira.until("the answer", () -> mira.shows("zoe: Hi, Mira"));
            assertThat(mira.complaints()).as("such as a WebSocket that fails").isEmpty();

            zoe.open(site + "?user=zoe&room=design");
            zoe.until("the reason", () -> zoe.shows("the token"));
        }
    }
}
