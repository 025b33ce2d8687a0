// SPDX-License-Identifier: Apache-2.0
/** Keys and certificates from Kafka's {@code ssl.*} properties, for both ends of a connection. */
@NullMarked
package io.tailrace.protocol.tls;

import org.jspecify.annotations.NullMarked;
