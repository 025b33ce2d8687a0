// SPDX-License-Identifier: Apache-2.0
/**
 * The audit log of denied requests and administrative changes, in a topic that needs its own permission to read. Start reading at
 * {@link io.tailrace.broker.audit.AuditLog}.
 */
@NullMarked
package io.tailrace.broker.audit;

import org.jspecify.annotations.NullMarked;
