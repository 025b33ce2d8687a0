// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a public static method that {@link RewritingLoader} calls in place of another one. It has the name and the
 * parameters of the replaced method, preceded by the receiver unless that method is static. It may return an
 * interface of the replaced method's result, if all callers use only that.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Replaces {

    /** The class of the replaced method. */
    Class<?> value();

    /** The callers, as {@code Class} or {@code Class.method} without a package. By default all calls are replaced. */
    String[] in() default "";
}
