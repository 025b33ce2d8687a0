// SPDX-License-Identifier: Apache-2.0
/** The reactive client of a schema registry. Start at {@link io.tailrace.schemas.client.SchemaRegistryClient}. */
@NullMarked
package io.tailrace.schemas.client;

import org.jspecify.annotations.NullMarked;
