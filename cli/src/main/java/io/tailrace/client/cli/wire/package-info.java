// SPDX-License-Identifier: Apache-2.0
/**
 * Kafka's protocol for a program that asks a few things and ends: blocking sockets on the main thread, and messages of kafka-clients. Vert.x or kafka-clients' own network code would be most of what a
 * command costs. Whatever goes wrong is a {@link io.tailrace.client.cli.wire.CommandException}, which says what to do.
 */
@NullMarked
package io.tailrace.client.cli.wire;

import org.jspecify.annotations.NullMarked;
