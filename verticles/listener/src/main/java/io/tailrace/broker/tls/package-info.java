// SPDX-License-Identifier: Apache-2.0
/** The TLS of a node's ports, by BoringSSL or by the JVM. Start reading at {@code TlsContext}. */
@NullMarked
package io.tailrace.broker.tls;

import org.jspecify.annotations.NullMarked;
