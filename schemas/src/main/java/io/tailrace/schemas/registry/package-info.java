// SPDX-License-Identifier: Apache-2.0
/**
 * The schema registry without I/O: its state, the records of the topic {@code _schemas}, and the decision for each request of Confluent's HTTP API.
 *
 * <p>{@link io.tailrace.schemas.registry.RegistryApi} turns a request into a response and the records that must be committed first. Only records change the
 * {@link io.tailrace.schemas.registry.RegistryState}, through {@link io.tailrace.schemas.registry.RecordReplay}.
 */
@NullMarked
package io.tailrace.schemas.registry;

import org.jspecify.annotations.NullMarked;
