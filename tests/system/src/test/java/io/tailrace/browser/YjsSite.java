// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.durable.StreamPackages;
import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The stock Yjs server, and a browser whose page has another origin. Scripts can use the definitions of {@code yjs-page.js}. */
public final class YjsSite implements AutoCloseable {

    private final Process server;
    private final String page;
    private Chromium browser;

    /** @param port that of a node, or of a proxy in front of the nodes */
    public YjsSite(int port, Path dir) throws IOException, InterruptedException {
        StreamPackages.install();
        Path output = dir.resolve("yjs-site.out");
        server = Command.of("node", "yjs-site.js", "http://127.0.0.1:" + port)
                .in(StreamPackages.DIR)
                .start(output);
        try {
            Eventually.until(() -> !server.isAlive() || Files.readString(output).contains("Open "));
            Matcher printed = Pattern.compile("Open (\\S+)").matcher(Files.readString(output));
            assertThat(printed.find()).as(Files.readString(output)).isTrue();
            page = printed.group(1);
            browser = new Chromium();
        } catch (IOException | RuntimeException | AssertionError e) {
            server.destroyForcibly();
            throw e;
        }
    }

    /** Loads the page afresh. */
    public void open() {
        browser.open(page);
    }

    /** Loads the page in a new browser, which has nothing in its cache. */
    public void openInAnotherBrowser() {
        browser.close();
        browser = new Chromium();
        open();
    }

    /** Runs the body of an asynchronous function in the page, and returns its result. */
    public Object run(String body) {
        Object result = browser.later(
                "(async () => {\n" + body + "\n})().catch((error) => `failed: ${error}`).then(arguments[0])");
        assertThat(String.valueOf(result)).doesNotStartWith("failed: ");
        return result;
    }

    @Override
    public void close() {
        server.destroyForcibly();
        browser.close();
    }
}
