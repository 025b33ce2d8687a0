// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing.spring;

import io.tailrace.testing.RunningNode;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Starts a real node for a test's application context, and points {@code tailrace.bootstrap-servers} and {@code
 * spring.kafka.bootstrap-servers} to it. The node is a bean of type {@link RunningNode}, and ends with the context. Test
 * classes that share a cached context share its node.
 *
 * <pre>{@code
 * @SpringBootTest
 * @WithTailraceNode(settings = "num.partitions=3")
 * class BillingTest { ... }
 * }</pre>
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
public @interface WithTailraceNode {

    /** Settings of the node, each as {@code name=value}. */
    String[] settings() default {};
}
