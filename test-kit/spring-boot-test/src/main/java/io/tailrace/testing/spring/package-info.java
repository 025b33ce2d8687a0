// SPDX-License-Identifier: Apache-2.0
/** Gives the tests of a Spring Boot application a real node: {@link io.tailrace.testing.spring.WithTailraceNode}. */
@NullMarked
package io.tailrace.testing.spring;

import org.jspecify.annotations.NullMarked;
