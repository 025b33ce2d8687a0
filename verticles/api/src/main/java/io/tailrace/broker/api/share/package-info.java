// SPDX-License-Identifier: Apache-2.0
/**
 * The APIs of share groups (KIP-932): membership, fetching and acknowledging records, administration, and the exchange
 * of state between nodes.
 */
@NullMarked
package io.tailrace.broker.api.share;

import org.jspecify.annotations.NullMarked;
