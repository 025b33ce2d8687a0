// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.durable.StreamClient;
import io.tailrace.broker.durable.StreamPackages;
import io.tailrace.support.Cable;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Golden;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reloads the pages that show a durable stream while it is written: that of the guide, and that of the example. */
@Timeout(600)
@Tag("browser")
final class StreamPagesIT {

    private static final Path TOP = Golden.REPOSITORY;

    private final List<Process> processes = new ArrayList<>();

    @TempDir
    Path dir;

    @AfterEach
    void stop() {
        for (Process process : processes) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().onExit().join();
        }
    }

    @Test
    void theFirstPageOfTheGuideResumesAfterAReload() throws Exception {
        StreamPackages.install();
        Path packages = StreamPackages.DIR.resolve("node_modules");
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("data"));
                Chromium browser = new Chromium()) {
            String page = example(node, "<script");
            assertThat(page.lines()).hasSizeLessThanOrEqualTo(10);
            Path site =
                    Files.createDirectories(dir.resolve("site/node_modules")).getParent();
            Files.writeString(site.resolve("index.html"), page);
            // The pinned packages stand for the guide's npm install.
            Files.createSymbolicLink(
                    site.resolve("node_modules/@durable-streams"), packages.resolve("@durable-streams"));
            NodeTools.run(
                    site,
                    "bash",
                    "-ec",
                    example(node, "-X PUT").lines().findFirst().orElseThrow());
            String port = Integer.toString(FreePorts.one());
            serve(
                    new ProcessBuilder(
                                    "node", packages.resolve("vite/bin/vite.js").toString(), "--port", port)
                            .directory(site.toFile()),
                    "ready in");

            browser.open("http://localhost:" + port);
            // Instead of sleeping, the writer waits in the middle until its input is closed.
            Process writer = new ProcessBuilder(
                            "bash", "-ec", "sleep() { [ $i != 30 ] || cat; }\n" + example(node, "seq 60"))
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            processes.add(writer);
            browser.until("the first half", () -> answer(browser).equals(numbers(30)));
            browser.reload();
            writer.getOutputStream().close();
            assertThat(writer.waitFor()).isZero();
            browser.until("the end", () -> answer(browser).endsWith("60 "));
            assertThat(answer(browser)).isEqualTo(numbers(60));
            assertThat((String)
                            browser.run("return performance.getEntriesByType('resource').map((it) => it.name).join()"))
                    .contains("offset=0")
                    .doesNotContain("offset=-1");
        }
    }

    @Test
    void theAnswerOfTheExampleSurvivesAReloadAndACutNetwork() throws Exception {
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("data"));
                Cable cable = new Cable(node.httpPort());
                Chromium browser = new Chromium()) {
            String port = Integer.toString(FreePorts.one());
            ProcessBuilder service = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("java.class.path"),
                            "examples/java/src/main/java/io/tailrace/examples/LongAnswer.java")
                    .directory(TOP.toFile());
            service.environment()
                    .putAll(Map.of(
                            "PORT",
                            port,
                            "TAILRACE_SERVER",
                            node.address(),
                            "NODE_URL",
                            "http://localhost:" + cable.port()));
            serve(service, "Open http://localhost:" + port);
            browser.open("http://localhost:" + port);

            ask(browser, 10_000);
            awaitMore(browser, 0);
            int shown = answer(browser).length();
            browser.reload();
            awaitMore(browser, shown);
            browser.picture("answer");
            assertThat(browser.complaints()).isEmpty();
            cable.cut();
            browser.named("h2", "Reconnecting");
            shown = answer(browser).length();
            cable.mend();
            awaitMore(browser, shown);

            ask(browser, 5);
            browser.named("h2", "Complete");
            assertThat(answer(browser)).isEqualTo(numbers(5));
        }
    }

    @Test
    void aPageOfAnotherOriginUsesOnlyTheBrowsersOwnMeans() throws Exception {
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("data"));
                Chromium browser = new Chromium()) {
            StreamClient streams = new StreamClient(node.httpPort());
            streams.put("closed", StreamClient.TEXT, "once", "stream-closed", "true");
            streams.put("image", "image/svg+xml", "<svg xmlns='http://www.w3.org/2000/svg' width='7' height='7'/>");
            browser.open("http://localhost:" + node.httpPort() + "/healthz");
            String script =
                    """
                    (async () => {
                      const base = '%s';
                      const headers = { traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01', 'cache-control': 'no-cache' };
                      const text = await (await fetch(base + 'closed', { headers, credentials: 'include' })).text();
                      const image = Object.assign(new Image(), { src: base + 'image' });
                      await image.decode();
                      const events = new EventSource(base + 'closed?offset=-1&live=sse');
                      const shown = [];
                      events.addEventListener('data', (event) => shown.push(event.data));
                      await new Promise((done) => (events.onerror = () => events.readyState === EventSource.CLOSED && done()));
                      return `${text} ${image.width} ${shown}`;
                    })().catch(String).then(arguments[0]);
                    """;
            assertThat(browser.later(script.formatted(streams.base()))).isEqualTo("once 7 once");
        }
    }

    private static void ask(Chromium browser, int to) {
        browser.find("input").clear();
        browser.find("input").sendKeys(to + "\n");
    }

    private static void awaitMore(Chromium browser, int chars) {
        browser.until("more of the answer", () -> answer(browser).length() > chars + 20);
        assertThat(numbers(10_000)).startsWith(answer(browser));
    }

    private static String answer(Chromium browser) {
        return (String) browser.run("return document.querySelector('#answer')?.textContent ?? ''");
    }

    private static String numbers(int to) {
        return IntStream.rangeClosed(1, to).mapToObj(number -> number + " ").collect(Collectors.joining());
    }

    private static String example(BrokerFixture node, String text) throws Exception {
        return StreamPackages.example(text).replace("localhost:8080", "localhost:" + node.httpPort());
    }

    /** Starts a server, and waits until it prints that it is ready. */
    private void serve(ProcessBuilder command, String ready) throws Exception {
        Path output = dir.resolve("output");
        Process process = command.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        processes.add(process);
        Eventually.until(() -> !process.isAlive() || Files.readString(output).contains(ready));
        assertThat(Files.readString(output)).contains(ready);
    }
}
