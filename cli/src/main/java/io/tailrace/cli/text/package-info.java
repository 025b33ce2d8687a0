// SPDX-License-Identifier: Apache-2.0
/** Parses and formats text for users: dates, sizes, lines, tables and JSON. */
@NullMarked
package io.tailrace.cli.text;

import org.jspecify.annotations.NullMarked;
