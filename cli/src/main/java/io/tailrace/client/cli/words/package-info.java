// SPDX-License-Identifier: Apache-2.0
/**
 * The names and options of commands, as data for the parser, the help and the shell's completion. It exists beside picocli for
 * speed: the JVM's archive cannot hold picocli's classes, which would be most of a command's cost.
 */
@NullMarked
package io.tailrace.client.cli.words;

import org.jspecify.annotations.NullMarked;
