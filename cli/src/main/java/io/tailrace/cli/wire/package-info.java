// SPDX-License-Identifier: Apache-2.0
/**
 * A minimal Kafka client for short commands: blocking sockets on the main thread, and the messages of kafka-clients.
 * Starting Vert.x or the network layer of kafka-clients would take most of a command's run time. Every failure is a
 * {@link io.tailrace.cli.wire.CommandException}, which names the next step.
 */
@NullMarked
package io.tailrace.cli.wire;

import org.jspecify.annotations.NullMarked;
