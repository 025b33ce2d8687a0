// SPDX-License-Identifier: Apache-2.0
/**
 * Authentication, authorization and quotas. {@link io.tailrace.broker.access.Gatekeeper} decides what each listener requires;
 * {@link io.tailrace.cluster.access.AclTable} has the rules.
 */
@NullMarked
package io.tailrace.broker.access;

import org.jspecify.annotations.NullMarked;
