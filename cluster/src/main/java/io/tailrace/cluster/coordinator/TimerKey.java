// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

/**
 * Identifies one timer of a coordinator partition; setting the same key again reschedules it. Implement it as a record,
 * so that equal keys are one timer. A timer may write records, reply and set timers, but must not change replicated
 * state directly.
 */
public interface TimerKey {}
