// SPDX-License-Identifier: Apache-2.0
/** Stores and follows the revocations of tokens. Start reading at {@link io.tailrace.gateway.revocation.Revocations}. */
@NullMarked
package io.tailrace.gateway.revocation;

import org.jspecify.annotations.NullMarked;
