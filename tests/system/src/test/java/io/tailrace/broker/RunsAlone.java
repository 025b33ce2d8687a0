// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/** Marks a test of timing, overload or faults. No other class runs beside it, and its nodes have the default timeouts. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Isolated
@ExtendWith(TimeoutProfile.class)
public @interface RunsAlone {}
