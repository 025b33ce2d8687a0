// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

/**
 * A compaction plan and the claim on its log.
 *
 * @param claim must be passed to the log with every result
 */
public record ClaimedPlan(CompactionPlan plan, CleaningClaim claim) {}
