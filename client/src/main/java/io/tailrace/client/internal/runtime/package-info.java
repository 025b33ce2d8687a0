// SPDX-License-Identifier: Apache-2.0
/** Contexts, retries, tracing and stream operators, on Vert.x 4 and 5. Not a public API. */
@NullMarked
package io.tailrace.client.internal.runtime;

import org.jspecify.annotations.NullMarked;
