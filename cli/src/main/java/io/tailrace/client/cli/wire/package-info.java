// SPDX-License-Identifier: Apache-2.0
/**
 * A minimal Kafka client for short commands: blocking sockets on the main thread, and the messages of kafka-clients.
 * Vert.x or kafka-clients' own network code would be most of a command's cost. Every failure is a
 * {@link io.tailrace.client.cli.wire.CommandException}, which names the next step.
 */
@NullMarked
package io.tailrace.client.cli.wire;

import org.jspecify.annotations.NullMarked;
