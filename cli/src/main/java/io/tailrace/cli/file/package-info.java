// SPDX-License-Identifier: Apache-2.0
/**
 * Reads the records of CSV, JSON and text files for {@code produce --import}. The console's {@code reader.js} does the
 * same, and both must pass the cases in the test resource {@code cases.json}.
 */
@NullMarked
package io.tailrace.cli.file;

import org.jspecify.annotations.NullMarked;
