// SPDX-License-Identifier: Apache-2.0
/** The headers and routing rules of connections that a load balancer or another node forwards. */
@NullMarked
package io.tailrace.broker.relay;

import org.jspecify.annotations.NullMarked;
