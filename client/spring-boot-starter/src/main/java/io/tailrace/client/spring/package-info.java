// SPDX-License-Identifier: Apache-2.0
/**
 * Wires the reactive client into Spring Boot 3 and 4. Start reading at {@link
 * io.tailrace.client.spring.TailraceAutoConfiguration}.
 */
@NullMarked
package io.tailrace.client.spring;

import org.jspecify.annotations.NullMarked;
