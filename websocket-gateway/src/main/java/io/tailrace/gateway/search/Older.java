// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.search;

import java.util.List;

/**
 * What precedes the history with which a subscription began.
 *
 * @param rest the ranges in which a search continues; empty if there are no older records
 * @param isPartial whether records that the subscriber asked for can be missing
 */
public record Older(List<Range> rest, boolean isPartial) {}
