// SPDX-License-Identifier: Apache-2.0
/** Fetching and decoding records, and membership in consumer groups and share groups. Not a public API. */
@NullMarked
package io.tailrace.client.internal.consume;

import org.jspecify.annotations.NullMarked;
