// SPDX-License-Identifier: Apache-2.0
/** The names and options of commands, as data for the parser, the help and the shell's completion. */
@NullMarked
package io.tailrace.client.cli.words;

import org.jspecify.annotations.NullMarked;
