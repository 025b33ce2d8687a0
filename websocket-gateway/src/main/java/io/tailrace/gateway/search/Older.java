// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.search;

import java.util.List;

/**
 * Describes the records before those with which a {@code last} subscription began, so that the client can page further
 * back.
 *
 * @param rest the ranges in which a search continues; empty if there are no older records
 * @param isPartial whether records that the subscriber asked for can be missing
 */
public record Older(List<Range> rest, boolean isPartial) {}
