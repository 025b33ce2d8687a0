// SPDX-License-Identifier: Apache-2.0
/** The frames of a WebSocket (RFC 6455), read and written on Netty's channel. This package knows no sub-protocol. */
@NullMarked
package io.tailrace.gateway.frames;

import org.jspecify.annotations.NullMarked;
