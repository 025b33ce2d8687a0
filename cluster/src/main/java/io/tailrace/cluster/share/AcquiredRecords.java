// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

/** A range of acquired records with their delivery count; both offsets are inclusive. */
public record AcquiredRecords(long first, long last, int deliveries) {}
