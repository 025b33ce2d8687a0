// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Explains why Vert.x 5 cannot start with the Netty of Spring Boot 3. */
final class NettyFailureAnalyzer extends AbstractFailureAnalyzer<NoClassDefFoundError> {

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable failure, NoClassDefFoundError cause) {
        // Netty 4.2 has added IoHandler, IoEventLoopGroup and others of such names.
        if (!String.valueOf(cause.getMessage()).matches("io/netty/channel/.*Io[A-Z].*")) {
            return null;
        }
        return new FailureAnalysis(
                "The Tailrace client runs on Vert.x. Vert.x 5 needs Netty 4.2, but this application has Netty 4.1, which Spring Boot 3 selects.",
                "Add the dependency io.vertx:vertx-core:4.5.27. With Gradle, write implementation(\"io.vertx:vertx-core:4.5.27!!\").",
                cause);
    }
}
