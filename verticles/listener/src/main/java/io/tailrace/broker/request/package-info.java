// SPDX-License-Identifier: Apache-2.0
/** The interfaces between the listener and the request handlers. Start reading at {@link io.tailrace.broker.request.KafkaApi}. */
@NullMarked
package io.tailrace.broker.request;

import org.jspecify.annotations.NullMarked;
