// SPDX-License-Identifier: Apache-2.0
/**
 * The APIs of idempotent and transactional producers. Start reading at
 * {@link io.tailrace.broker.api.transaction.InitProducerIdApi}.
 */
@NullMarked
package io.tailrace.broker.api.transaction;

import org.jspecify.annotations.NullMarked;
