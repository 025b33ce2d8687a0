// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import io.tailrace.client.ClientOptions;
import io.tailrace.client.Processing;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import io.vertx.core.VertxBuilder;
import io.vertx.core.spi.VertxTracerFactory;
import java.time.Duration;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * Provides a {@link TailraceClient} and {@link JsonFormats}, and runs the beans of type {@link Processing}. An
 * application's own {@link Vertx} or client replaces the one from here, and has the same lifecycle.
 */
@AutoConfiguration
@EnableConfigurationProperties(TailraceProperties.class)
public final class TailraceAutoConfiguration {

    TailraceAutoConfiguration() {}

    /** Its threads are no daemons, so an application without a web server keeps running. */
    @Bean
    @ConditionalOnMissingBean({Vertx.class, TailraceClient.class})
    Vertx tailraceVertx(ObjectProvider<VertxTracerFactory> tracer) {
        VertxBuilder builder = Vertx.builder();
        tracer.ifUnique(builder::withTracer);
        return builder.build();
    }

    @Bean
    @ConditionalOnMissingBean
    TailraceClient tailraceClient(
            Vertx vertx,
            TailraceProperties properties,
            Environment environment,
            ObjectProvider<SslBundles> bundles,
            ObjectProvider<ClientOptionsCustomizer> customizers) {
        ClientOptions options = ConfiguredOptions.of(
                properties, environment.getProperty("spring.application.name"), bundles::getObject);
        for (ClientOptionsCustomizer customizer : customizers.orderedStream().toList()) {
            options = customizer.customize(options);
        }
        return TailraceClient.create(vertx, options);
    }

    @Bean
    @ConditionalOnMissingBean
    JsonFormats tailraceJsonFormats(ListableBeanFactory beans) {
        return new JsonFormats(beans);
    }

    @Bean
    ProcessingLifecycle tailraceLifecycle(
            ListableBeanFactory beans, TailraceProperties properties, Environment environment) {
        // A new component of TailraceProperties would change its released constructor.
        Duration restartDelay = Binder.get(environment)
                .bind("tailrace.restart-delay", Duration.class)
                .orElse(null);
        return new ProcessingLifecycle(beans, properties.autoStartup(), properties.shutdownTimeout(), restartDelay);
    }

    /** Off by default, because the beans may be meant for Spring Kafka and another cluster. */
    @Bean
    @ConditionalOnProperty(name = "tailrace.create-declared-topics", havingValue = "true")
    DeclaredTopics tailraceDeclaredTopics(TailraceClient client, ObjectProvider<NewTopic> topics) {
        return new DeclaredTopics(client, topics);
    }

    @Bean
    static ClientCloser tailraceClientCloser() {
        return new ClientCloser();
    }
}
