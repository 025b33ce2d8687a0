// SPDX-License-Identifier: Apache-2.0
/** Authentication of HTTP and WebSocket clients: passwords, tokens and identity providers. */
@NullMarked
package io.tailrace.gateway.login;

import org.jspecify.annotations.NullMarked;
