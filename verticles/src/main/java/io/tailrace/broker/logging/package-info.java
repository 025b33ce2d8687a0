// SPDX-License-Identifier: Apache-2.0
/** The node's own log: its two formats, the levels of the libraries' lines, and the recent lines for a bug report. */
@NullMarked
package io.tailrace.broker.logging;

import org.jspecify.annotations.NullMarked;
