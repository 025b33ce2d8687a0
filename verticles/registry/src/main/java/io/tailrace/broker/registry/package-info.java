// SPDX-License-Identifier: Apache-2.0
/**
 * The schema registry on a node. Every node follows the topic {@code _schemas} and responds from memory; the topic's leader decides about changes. The
 * decisions themselves are in {@code io.tailrace.schemas.registry}.
 */
@NullMarked
package io.tailrace.broker.registry;

import org.jspecify.annotations.NullMarked;
