// SPDX-License-Identifier: Apache-2.0
/** Building blocks of HTTP handlers: request bodies, responses, their memory limit, and the policy for origins. */
@NullMarked
package io.tailrace.gateway.http;

import org.jspecify.annotations.NullMarked;
