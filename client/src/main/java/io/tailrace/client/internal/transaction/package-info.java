// SPDX-License-Identifier: Apache-2.0
/** The transactions of a producer. Not a public API. */
@NullMarked
package io.tailrace.client.internal.transaction;

import org.jspecify.annotations.NullMarked;
