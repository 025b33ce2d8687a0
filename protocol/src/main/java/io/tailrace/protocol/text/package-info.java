// SPDX-License-Identifier: Apache-2.0
/** Parses and compares text that users type, in the same way for the commands and the gateway. */
@NullMarked
package io.tailrace.protocol.text;

import org.jspecify.annotations.NullMarked;
