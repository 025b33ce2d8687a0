// SPDX-License-Identifier: Apache-2.0
/** The gateway's access to the Kafka APIs of the broker. */
@NullMarked
package io.tailrace.gateway.kafka;

import org.jspecify.annotations.NullMarked;
