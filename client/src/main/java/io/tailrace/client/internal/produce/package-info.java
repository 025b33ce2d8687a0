// SPDX-License-Identifier: Apache-2.0
/** Batches, sequence numbers and retries of a producer. Not a public API. */
@NullMarked
package io.tailrace.client.internal.produce;

import org.jspecify.annotations.NullMarked;
