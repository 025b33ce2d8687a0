// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

/**
 * The broker's settings for transactional ids.
 *
 * @param idExpirationMs an id that is unused for this long is deleted ({@code transactional.id.expiration.ms})
 * @param expiryCheckMs the interval between checks for expired ids
 */
public record TransactionSettings(long idExpirationMs, long expiryCheckMs) {}
