// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows a view in the console, from its preview to its deletion. */
@Timeout(300)
@Tag("browser")
final class ConsoleViewsIT {

    private static final String SOURCE = "shop.public.tickets";

    @Test
    void aViewIsCreatedResumedChangedAndDeleted(@TempDir Path dir) {
        try (BrokerFixture node = BrokerFixture.start(dir);
                Chromium browser = new Chromium()) {
            node.topic(SOURCE, 1);
            node.produce(
                    120,
                    i -> new ProducerRecord<>(
                            SOURCE,
                            "" + i,
                            JsonObject.of("id", i, "tenant_id", "acme", "status", "open", "note", "private")
                                    .encode()));
            browser.open(node.web() + "#/views");
            browser.until("an empty list", () -> browser.shows("No views yet"));
            create(browser);
            browse(browser);

            node.produce(2, i -> new ProducerRecord<>(SOURCE, i == 0 ? "7" : null, "no JSON"));
            browser.until("the halt", () -> browser.shows("Why it has halted") && browser.shows("It lacks 1 row"));
            assertThat(browser.barriers()).isEmpty();
            browser.picture("view-halted");
            browser.narrow(390);
            browser.picture("view-phone");
            assertThat(browser.number("document.documentElement.scrollWidth")).isLessThanOrEqualTo(390);
            assertThat(browser.number("document.querySelector('.nav').scrollWidth"))
                    .isLessThanOrEqualTo(390);
            browser.widen();
            browser.named("button", "Skip and continue").click();
            browser.find("dialog [type=submit]").click();
            browser.until("the end of the halt", () -> browser.shows("current") && browser.count("dialog") == 0);

            browser.named("button", "Change").click();
            browser.find("[name=types]").clear();
            browser.find("[name=types]").sendKeys("id:bigint\n");
            browser.until("the type", () -> browser.shows("id:bigint") && browser.count("dialog") == 0);

            browser.named("button", "Change").click();
            browser.find("[name=added]").sendKeys("nowhere\n");
            browser.until("the objection", () -> browser.shows("has no column nowhere"));
            browser.find("dialog [type=checkbox]").click();
            browser.find("dialog [type=submit]").click();
            browser.until("the column", () -> browser.shows(", nowhere") && browser.count("dialog") == 0);

            browser.find("[data-nav=views]").click();
            browser.until("the list", () -> browser.count("[data-id=tickets]") == 1);
            assertThat(browser.find("[data-id=tickets]").getText()).contains("119", "1 unreadable");
            browser.picture("views");
            browser.named("a", "tickets").click();
            browser.named("button", "Delete").click();
            browser.find("dialog input").sendKeys("tickets\n");
            browser.until("an empty list", () -> browser.shows("No views yet"));
            assertThat(browser.complaints()).allMatch(it -> it.matches("(?s).*v1/admin/views.* 40[04] .*"));
        }
    }

    private static void browse(Chromium browser) {
        browser.until("the first rows", () -> browser.shows("1 to 50 of 120"));
        browser.named("button", "id").click();
        browser.until("the order of numbers", () -> browser.count("[data-id='acme/49']") == 1);
        browser.find("[aria-label='Next page']").click();
        browser.until("the next rows", () -> browser.shows("51 to 100 of 120"));
        assertThat(browser.find("tbody tr").getText()).startsWith("acme/50");
        browser.picture("view-rows");
        browser.find("[aria-label='Search rows']").sendKeys("OPE");
        browser.until("the matches", () -> browser.shows("1 to 50 of 120"));
        browser.find("[aria-label='Search rows']").sendKeys("<b>");
        browser.until("no match", () -> browser.shows("No row has “OPE<b>”"));
        browser.find("[aria-label='Search rows']").sendKeys("\b\b\b");
        browser.until("the matches", () -> browser.shows("1 to 50 of 120"));
    }

    private static void create(Chromium browser) {
        browser.named("button", "Create view").click();
        browser.find("[name=view]").sendKeys("tickets");
        browser.find("[name=source]").sendKeys(SOURCE);
        browser.find("[name=by]").sendKeys("tenant_id");
        browser.find("[name=columns]").sendKeys("id, statu\n");
        browser.until("the rejection", () -> browser.shows("did you mean status?"));
        browser.find("[name=columns]").sendKeys("s\n");
        browser.until("the preview", () -> browser.shows("acme/") && browser.shows("Left out"));
        browser.picture("view-preview");
        browser.find("dialog [type=submit]").click();
        browser.until("the view", () -> browser.shows("current") && browser.shows("120"));
    }
}
