// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import io.tailrace.client.KafkaProperties;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.eclipse.microprofile.config.Config;
import org.eclipse.microprofile.config.ConfigProvider;

/** The settings of a channel, with the names of SmallRye's Kafka connector. */
final class Channel {

    /** A channel with one of these settings does not start, because it would behave differently than with SmallRye's connector. */
    private static final List<String> UNSUPPORTED =
            List.of("assign-seek", "checkpoint.state-store", "consumer-rebalance-listener.name");

    private static final String ALL_CHANNELS = "kafka.";

    /** The properties that deployments set by environment variables. */
    private static final List<String> OF_DEPLOYMENT = List.of("bootstrap.servers", "client.rack");

    private final Config config;
    private final String name;

    Channel(Config config) {
        this.config = config;
        this.name = text("channel-name", "");
        UNSUPPORTED.stream()
                .filter(attribute -> !text(attribute, "").isEmpty())
                .findFirst()
                .ifPresent(attribute -> {
                    throw unsupported(attribute);
                });
    }

    IllegalArgumentException unsupported(String attribute) {
        return new IllegalArgumentException("channel %s: %s=%s is not supported by connector %s"
                .formatted(name, attribute, text(attribute, ""), TailraceConnector.NAME));
    }

    /** Returns false if the application has excluded this channel from the readiness check. */
    boolean reportsReadiness() {
        return is("health-enabled", true) && is("health-readiness-enabled", true);
    }

    String name() {
        return name;
    }

    /**
     * Returns the name in the application's configuration. With {@code concurrency}, the framework names the copies of
     * a channel {@code orders$0}, {@code orders$1} and so on.
     */
    String plainName() {
        return name.replaceFirst("\\$\\d+$", "");
    }

    String text(String attribute, String defaultValue) {
        return config.getOptionalValue(attribute, String.class).orElse(defaultValue);
    }

    boolean is(String attribute, boolean defaultValue) {
        return config.getOptionalValue(attribute, Boolean.class).orElse(defaultValue);
    }

    int number(String attribute, int defaultValue) {
        return config.getOptionalValue(attribute, Integer.class).orElse(defaultValue);
    }

    /** Returns the channel's properties, with the application's {@code kafka.*} properties as defaults. */
    KafkaProperties properties() {
        Map<String, Object> all = new HashMap<>();
        Config application = ConfigProvider.getConfig();
        for (String each : application.getPropertyNames()) {
            if (each.startsWith(ALL_CHANNELS)) {
                application
                        .getOptionalValue(each, String.class)
                        .ifPresent(value -> all.put(each.substring(ALL_CHANNELS.length()), value));
            }
        }
        // If an environment variable sets a property, getPropertyNames() lists it with a different spelling.
        for (String each : OF_DEPLOYMENT) {
            application.getOptionalValue(ALL_CHANNELS + each, String.class).ifPresent(value -> all.put(each, value));
        }
        for (String each : config.getPropertyNames()) {
            config.getOptionalValue(each, String.class).ifPresent(value -> all.put(each, value));
        }
        return new KafkaProperties(all);
    }
}
