// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a public static method through which {@link RewritingLoader} passes the result of a call, or its last argument.
 * Its one parameter has the type that it returns. Unlike {@link Replaces}, this reaches classes that are not public.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Alters {

    /** The called method, as {@code Class.method} without a package. */
    String value();

    /** As {@link Replaces#in}. */
    String[] in() default "";

    boolean lastArgument() default false;
}
