// SPDX-License-Identifier: Apache-2.0
/** The identity and permissions of clients. The values are immutable and thread-safe. */
@NullMarked
package io.tailrace.gateway.access;

import org.jspecify.annotations.NullMarked;
