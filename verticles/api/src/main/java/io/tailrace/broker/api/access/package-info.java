// SPDX-License-Identifier: Apache-2.0
/**
 * The APIs for SASL logins, ACLs, SCRAM credentials and client quotas.
 */
@NullMarked
package io.tailrace.broker.api.access;

import org.jspecify.annotations.NullMarked;
