// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.broker.BrokerFixture;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The source is another node. */
final class MirrorIT extends MirrorCases {
    @Override
    AutoCloseable startSource(Path dir, int port, String listeners, String... settings) {
        return BrokerFixture.start(
                dir.resolve("data"),
                Stream.concat(Stream.of("listeners", listeners), Stream.of(settings))
                        .toArray(String[]::new));
    }
}
