// SPDX-License-Identifier: Apache-2.0
/**
 * A deterministic simulation of whole nodes. Start reading at {@link io.tailrace.broker.simulation.Simulation};
 * {@code docs/internals/testing.md} has the commands.
 */
package io.tailrace.broker.simulation;
