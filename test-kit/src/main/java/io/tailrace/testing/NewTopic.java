// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a {@code String} parameter for which {@link TailraceExtension} creates a topic and passes its name. Each test
 * gets its own topic, so that tests can share a node.
 */
@Documented
@Target(ElementType.PARAMETER)
@Retention(RetentionPolicy.RUNTIME)
public @interface NewTopic {

    /** The number of partitions. */
    int partitions() default 1;
}
