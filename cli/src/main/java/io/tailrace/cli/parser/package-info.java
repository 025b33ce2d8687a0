// SPDX-License-Identifier: Apache-2.0
/** Describes commands and their options as data, from which the parser, the help and the shell completion work. */
@NullMarked
package io.tailrace.cli.parser;

import org.jspecify.annotations.NullMarked;
