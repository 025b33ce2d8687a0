// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.durable.StreamClient;
import io.tailrace.broker.durable.StreamPackages;
import io.tailrace.support.Cable;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The stock Yjs packages in a browser, which hides headers and redirects that Node.js shows. */
@Timeout(600)
@Tag("browser")
final class YjsPagesIT {

    @TempDir
    static Path dir;

    private static BrokerFixture node;
    private static Cable cable;
    private static YjsSite site;

    @BeforeAll
    static void start() throws Exception {
        node = BrokerFixture.start(dir.resolve("data"));
        cable = new Cable(node.httpPort());
        site = new YjsSite(cable.port(), dir);
    }

    @AfterAll
    static void stop() throws Exception {
        if (site != null) {
            site.close();
        }
        cable.close();
        node.close();
    }

    @BeforeEach
    void open() {
        cable.mend();
        site.open();
    }

    /** The producer remembers 15 requests. If it cannot read which one the node expects, it waits for its first. */
    @Test
    void aPageSavesAnEditWhoseRequestOvertakesAnother() {
        assertThat(
                        site.run(
                                """
                const send = fetch;
                let isHeld = false;
                let overtaking;
                globalThis.fetch = async (url, init) => {
                  const seq = init?.headers?.['Producer-Seq'];
                  if (seq === '20') {
                    isHeld = true;
                    await until(() => overtaking);
                  }
                  const response = await send(url, init);
                  if (seq === '21') overtaking ??= response;
                  return response;
                };
                const writer = await openDocument('overtaken');
                for (let i = 0; i < 20; i++) {
                  writer.type('.');
                  await writer.provider.flush();
                }
                writer.type('a');
                await until(() => isHeld);
                writer.type('b');
                await until(() => overtaking);
                if (!overtaking.headers.has('producer-expected-seq')) throw new Error('the expected sequence is hidden');
                await writer.provider.flush();
                return `${overtaking.status} ${(await openDocument('overtaken')).text}`;
                """))
                .isEqualTo("409 " + ".".repeat(20) + "ab");
    }

    @Test
    void withTheFetchOfTheGuideWritersAndReadersOutlastALostConnection() throws Exception {
        site.run(
                """
                const send = fetch;
                globalThis.failed = new Set();
                globalThis.fetch = async (url, init) => {
                  let response;
                  try {
                    return (response = await send(url, init));
                  } finally {
                    if (init?.method === 'POST' && !response?.ok) failed.add(String(url));
                  }
                };
                """);
        site.run(StreamPackages.example("globalThis.fetch"));
        site.run(
                """
                globalThis.writer = await openDocument('cut', { liveMode: 'long-poll' });
                globalThis.reader = await openDocument('cut', { liveMode: 'long-poll' });
                globalThis.producer = new IdempotentProducer(await DurableStream.create({ url: '%s', contentType: 'text/plain' }), 'p');
                globalThis.write = (text) => (writer.type(text), producer.append(text));
                write('before ');
                await producer.flush();
                await writer.provider.flush();
                await until(() => reader.text.length > 0);
                """
                        .formatted(new StreamClient(cable.port()).base() + "cut"));
        cable.cut();
        site.run("write('during '); await until(() => failed.size === 2);");
        cable.mend();
        assertThat(
                        site.run(
                                """
                write('after');
                await producer.flush();
                await until(() => reader.text.toString().endsWith('after'));
                return reader.text.toString();
                """))
                .isEqualTo("before during after");
        assertThat(new StreamClient(node.httpPort()).readAll("cut")).isEqualTo("before during after");
    }

    @Test
    void aPageLoadsTheSnapshotOnlyWithTheFetchOfTheGuide() throws Exception {
        site.run(
                """
                const writer = await openDocument('large');
                writer.type('x'.repeat(1_100_000));
                await until(async () => (await fetch(`${baseUrl}/docs/large?offset=snapshot`, { method: 'HEAD', cache: 'no-store' })).url.endsWith('_snapshot'));
                writer.type('y');
                await writer.provider.flush();
                """);
        String opening =
                """
                const send = fetch;
                let readsHistory = false;
                globalThis.fetch = (url, init) => ((readsHistory ||= String(url).includes('offset=-1')), send(url, init));
                return `${(await openDocument('large')).text.length} from ${readsHistory ? 'the history' : 'the snapshot'}`;
                """;
        site.open();
        assertThat(site.run(opening)).isEqualTo("1100001 from the history");
        site.open();
        site.run(StreamPackages.example("globalThis.fetch"));
        assertThat(site.run(opening)).isEqualTo("1100001 from the snapshot");
    }
}
