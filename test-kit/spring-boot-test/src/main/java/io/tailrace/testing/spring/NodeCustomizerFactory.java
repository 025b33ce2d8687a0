// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing.spring;

import io.tailrace.testing.RunningNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Adds a node to the context of each test class with {@link WithTailraceNode}. */
final class NodeCustomizerFactory implements ContextCustomizerFactory {

    private static final String NAME = "tailraceNode";

    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> test, List<ContextConfigurationAttributes> attributes) {
        WithTailraceNode annotation = TestContextAnnotationUtils.findMergedAnnotation(test, WithTailraceNode.class);
        if (annotation == null) {
            return null;
        }
        Map<String, String> settings = new HashMap<>();
        for (String setting : annotation.settings()) {
            String[] parts = setting.split("=", 2);
            if (parts.length < 2) {
                throw new IllegalArgumentException(
                        "a setting of @WithTailraceNode is name=value, not '" + setting + "'");
            }
            settings.put(parts[0].strip(), parts[1].strip());
        }
        return new Customizer(settings);
    }

    /** A record, because Spring reuses a context only for equal customizers. */
    private record Customizer(Map<String, String> settings) implements ContextCustomizer {

        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {
            RunningNode node = RunningNode.start(settings);
            // The application must be able to commit and leave its groups, so the node ends after it. Spring destroys
            // beans in the reverse order of their registration, but the JVM runs its shutdown hooks in no order.
            DefaultSingletonBeanRegistry beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
            beans.registerSingleton(NAME, node);
            beans.registerDisposableBean(NAME, node::close);
            node.beforeExit(context::close);
            Map<String, Object> properties = Map.of(
                    "tailrace.bootstrap-servers", node.address(), "spring.kafka.bootstrap-servers", node.address());
            context.getEnvironment().getPropertySources().addFirst(new MapPropertySource(NAME, properties));
        }
    }
}
