// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

/** Consecutive records that are not delivered again and go to the dead letters; both offsets are inclusive. */
public record GivenUp(long first, long last, int deliveries) {}
