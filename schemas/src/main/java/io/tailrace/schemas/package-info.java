// SPDX-License-Identifier: Apache-2.0
/** Avro, JSON Schema and Protobuf: parsing, identity, compatibility, and records as JSON. Start at {@link io.tailrace.schemas.SchemaParser}. */
@NullMarked
package io.tailrace.schemas;

import org.jspecify.annotations.NullMarked;
