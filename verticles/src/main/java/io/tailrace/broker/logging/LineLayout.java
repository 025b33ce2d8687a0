// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.logging;

import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.LayoutBase;
import io.tailrace.cli.text.Json;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Formats an event as a line of text, or as a JSON object on one line after {@link NodeLog#open} has asked for that. In
 * neither format can a client's text in a message begin a line of its own.
 */
public final class LineLayout extends LayoutBase<ILoggingEvent> {

    /** The property of Logback's context that turns JSON on. Its value is the node's id. */
    static final String JSON_NODE = "tailrace.log.json.node";

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern(
                    "yyyy-MM-dd'T'HH:mm:ss.SSSXXX", Locale.ROOT)
            .withZone(ZoneId.systemDefault());

    private static final Pattern LINE_BREAKS = Pattern.compile("[\r\n]+");
    private static final String MAX_FRAMES = "20";

    private final ThrowableProxyConverter traces = new ThrowableProxyConverter();

    @Override
    public void start() {
        traces.setContext(getContext());
        traces.setOptionList(List.of(MAX_FRAMES));
        traces.start();
        super.start();
    }

    @Override
    public String doLayout(ILoggingEvent event) {
        String node = getContext().getProperty(JSON_NODE);
        return node == null ? text(event) : json(event, Integer.parseInt(node));
    }

    String text(ILoggingEvent event) {
        String logger = event.getLoggerName();
        return String.format(
                Locale.ROOT,
                "%s %-5s %-24s %s%n%s",
                TIME.format(event.getInstant()),
                LibraryChatter.levelOf(event),
                logger.substring(logger.lastIndexOf('.') + 1),
                LINE_BREAKS.matcher(String.valueOf(event.getFormattedMessage())).replaceAll(" | "),
                traces.convert(event));
    }

    private String json(ILoggingEvent event, int nodeId) {
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("timestamp", TIME.format(event.getInstant()));
        line.put("level", LibraryChatter.levelOf(event).toString());
        line.put("node", nodeId);
        line.put("logger", event.getLoggerName());
        line.put("thread", event.getThreadName());
        line.put("message", String.valueOf(event.getFormattedMessage()));
        if (event.getThrowableProxy() != null) {
            line.put("stack_trace", traces.convert(event).stripTrailing());
        }
        return Json.text(line) + System.lineSeparator();
    }
}
