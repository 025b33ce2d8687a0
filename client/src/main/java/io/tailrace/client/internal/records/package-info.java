// SPDX-License-Identifier: Apache-2.0
/** Fetched records before deserialization. Not a public API. */
@NullMarked
package io.tailrace.client.internal.records;

import org.jspecify.annotations.NullMarked;
