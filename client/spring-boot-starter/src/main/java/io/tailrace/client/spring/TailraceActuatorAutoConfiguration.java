// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import io.micrometer.observation.ObservationRegistry;
import io.tailrace.client.ClientHealth;
import io.tailrace.client.ClientMeters;
import io.tailrace.client.TailraceClient;
import io.vertx.core.spi.VertxTracerFactory;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Adds a health indicator, meters and traces, each if the application has the library for it. */
@AutoConfiguration(
        after = TailraceAutoConfiguration.class,
        afterName = {
            "org.springframework.boot.actuate.autoconfigure.observation.ObservationAutoConfiguration",
            "org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration"
        })
public final class TailraceActuatorAutoConfiguration {

    private static final String INDICATOR = "tailraceHealthIndicator";

    /** Spring Boot's own condition for this is in another package in each version. */
    private static final String HEALTH_IS_ENABLED =
            "'${management.health.tailrace.enabled:${management.health.defaults.enabled:true}}'.equalsIgnoreCase('true')";

    /** The check ends by itself within seconds, unless Vert.x is closed. */
    private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(30);

    TailraceActuatorAutoConfiguration() {}

    /** Blocks. Under WebFlux, Actuator calls an indicator on a worker thread. */
    private static ClientHealth check(TailraceClient client) {
        return client.health().await().atMost(HEALTH_TIMEOUT);
    }

    private static Map<String, Object> details(ClientHealth health) {
        Map<String, Object> details = new LinkedHashMap<>();
        health.trouble().ifPresent(trouble -> details.put("error", trouble));
        details.put("reachable", health.isReachable());
        details.put("failedGroups", new TreeSet<>(health.failedGroups()));
        details.put("partitions", health.reading().size());
        // The sum would count a partition whose leader has not responded as one without lag.
        details.put("lag", health.isLagKnown() ? health.lag() : "unknown");
        return details;
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
    @ConditionalOnExpression(HEALTH_IS_ENABLED)
    static final class Boot4Health {

        @Bean(INDICATOR)
        @ConditionalOnSingleCandidate(TailraceClient.class)
        @ConditionalOnMissingBean(name = INDICATOR)
        HealthIndicator indicator(TailraceClient client) {
            return () -> {
                ClientHealth health = check(client);
                return Health.status(health.isHealthy() ? "UP" : "DOWN")
                        .withDetails(details(health))
                        .build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
    @ConditionalOnExpression(HEALTH_IS_ENABLED)
    static final class Boot3Health {

        @Bean(INDICATOR)
        @ConditionalOnSingleCandidate(TailraceClient.class)
        @ConditionalOnMissingBean(name = INDICATOR)
        org.springframework.boot.actuate.health.HealthIndicator indicator(TailraceClient client) {
            return () -> {
                ClientHealth health = check(client);
                return org.springframework.boot.actuate.health.Health.status(health.isHealthy() ? "UP" : "DOWN")
                        .withDetails(details(health))
                        .build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    static final class Meters {

        @Bean
        @ConditionalOnSingleCandidate(TailraceClient.class)
        @ConditionalOnMissingBean
        ClientMeters tailraceMeters(TailraceClient client) {
            return new ClientMeters(client);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.observation.ObservationRegistry")
    @ConditionalOnProperty(name = "tailrace.observation.enabled", matchIfMissing = true)
    static final class Observations {

        @Bean
        @ConditionalOnSingleCandidate(ObservationRegistry.class)
        @ConditionalOnMissingBean
        VertxTracerFactory tailraceTracerFactory(ObservationRegistry registry) {
            return options -> new ObservationTracer(registry);
        }
    }
}
