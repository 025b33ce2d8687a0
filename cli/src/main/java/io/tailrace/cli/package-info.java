// SPDX-License-Identifier: Apache-2.0
/** The commands of {@code tailrace} that talk to a cluster, one class per first word. Start reading at {@link io.tailrace.cli.CommandLine}. */
@NullMarked
package io.tailrace.cli;

import org.jspecify.annotations.NullMarked;
