// SPDX-License-Identifier: Apache-2.0
/** Reads and writes cluster files. */
@NullMarked
package io.tailrace.cli.yaml;

import org.jspecify.annotations.NullMarked;
