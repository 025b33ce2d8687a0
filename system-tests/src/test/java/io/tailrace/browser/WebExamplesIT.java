// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The programs of the folder "examples", as their users see them. */
@Timeout(300)
@Tag("browser")
final class WebExamplesIT {

    private static final Path REPOSITORY = Path.of("..").toAbsolutePath().normalize();

    /** Bob asks for a channel of others. */
    private static final String INTRUDER =
            """
            const done = arguments[0];
            (async () => {
              const login = await fetch('/login', { method: 'POST', body: '{"user":"Bob"}' });
              const { connect } = await import('%sclient.js');
              const client = connect(undefined, { token: (await login.json()).token });
              const { value } = await client.subscribe('chat', { filter: { key: 'Ann and Cem' }, from: 'earliest' }).next();
              return value.value;
            })().then(done, (error) => done(error.code));
            """;

    private static BrokerFixture node;
    private static Chromium browser;
    private static Chromium other;

    private Process server;

    @BeforeAll
    static void start(@TempDir Path dir) {
        node = BrokerFixture.start(dir);
        browser = new Chromium();
        other = new Chromium();
    }

    @AfterAll
    static void stop() {
        browser.close();
        other.close();
        node.close();
    }

    @AfterEach
    void stopServer() {
        server.destroy();
    }

    @Test
    void chatShowsTheOwnChannelsAndTheirMembers() throws Exception {
        String address = serve("chat");
        browser.open(address);
        browser.named("button", "Ann").click();
        other.open(address);
        other.named("button", "Bob").click();
        browser.until("both are there", () -> browser.shows("Ann Bob"));
        other.named("button", "Design").click();
        browser.until("Bob has left", () -> !browser.shows("Ann Bob"));
        other.type("A new logo?\n");
        browser.named("button", "Design").click();
        browser.until("an earlier message", () -> browser.shows("A new logo?"));
        browser.type("Yes, in green.\n");
        other.until("an answer", () -> other.shows("Yes, in green."));
        look("example-chat");

        assertThat(other.shows("Ann and Cem")).isFalse();
        assertThat(other.later(INTRUDER.formatted(node.web()))).isEqualTo("not-authorized");
    }

    @Test
    void dashboardShowsEachMachineLive() throws Exception {
        browser.open(serve("dashboard"));
        browser.until("all machines", () -> browser.count("#machines li") == 6 && browser.shows("Live"));
        String first = browser.find("#machines strong").getText();
        browser.until(
                "another value",
                () -> !browser.find("#machines strong").getText().equals(first));
        look("example-dashboard");
    }

    @Test
    void queueGivesEachTaskToOneWorkerAndToAnotherIfThatOneLeaves() throws Exception {
        String address = serve("queue");
        browser.open(address);
        other.open(address);
        browser.until("a task", () -> !task(browser).equals("None"));
        other.until("another task", () -> !task(other).equals("None"));
        List<String> tasks = List.of("Water the plants", "Call the landlord");
        assertThat(List.of(task(browser), task(other))).containsExactlyInAnyOrderElementsOf(tasks);

        String first = task(browser);
        browser.named("button", "Done").click();
        other.until("what the first worker has done", () -> other.count("li.finished") == 1);
        String second = task(other);
        look("example-queue");
        other.open("about:blank");
        browser.until("the task of the worker that left", () -> task(browser).equals(second));
        assertThat(second).isNotEqualTo(first);
    }

    private static String task(Chromium worker) {
        return worker.find("#task").getText();
    }

    private static void look(String name) {
        assertThat(browser.barriers()).isEmpty();
        browser.picture(name);
        assertThat(browser.complaints()).isEmpty();
    }

    /** Starts an example; returns the address that it prints. */
    private String serve(String example) throws IOException {
        ProcessBuilder program = new ProcessBuilder("node", "examples/" + example + "/server.js")
                .directory(REPOSITORY.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        program.environment().put("PORT", "0");
        program.environment().put("NODE_URL", "http://localhost:" + node.httpPort());
        server = program.start();
        BufferedReader output = server.inputReader(UTF_8);
        String line = output.readLine();
        assertThat(line).startsWith("Open ");
        return line.substring("Open ".length());
    }
}
