// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

/** A range of records that one member has acquired; both offsets are inclusive. */
public record Lock(long first, long last, String memberId, int deliveries, long sinceMs, long untilMs) {}
