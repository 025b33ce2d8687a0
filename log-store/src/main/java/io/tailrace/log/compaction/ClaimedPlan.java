// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

/**
 * The plan for a compaction pass, with the token that shows whether the log has changed since.
 *
 * @param claim must be passed to the log with every result of the pass
 */
public record ClaimedPlan(CompactionPlan plan, CleaningClaim claim) {}
