// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import io.netty.bootstrap.ServerBootstrap;
import io.vertx.core.net.impl.VertxEventLoopGroup;
import java.io.ByteArrayOutputStream;
import org.junit.jupiter.api.Test;

final class ClosingListenerFilterTest {

    @Test
    void theNodesLogOmitsOnlyAConnectionToAListenerWithoutEventLoops() throws JoranException {
        LoggerContext context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(ClosingListenerFilter.class.getResource("/logback.xml"));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ((OutputStreamAppender<ILoggingEvent>)
                        context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender("STDOUT"))
                .setOutputStream(out);
        Throwable closing = catchThrowable(() -> new VertxEventLoopGroup().next());

        context.getLogger(ServerBootstrap.class).warn("while closing", closing);
        context.getLogger(ServerBootstrap.class).warn("another cause", new IllegalStateException());
        context.getLogger("other").warn("another logger", closing);
        context.stop();

        assertThat(out.toString(UTF_8))
                .contains("another cause", "another logger")
                .doesNotContain("while closing");
    }
}
