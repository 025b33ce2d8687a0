// SPDX-License-Identifier: Apache-2.0
/** Lets programs for SmallRye Reactive Messaging, such as those of Quarkus, read and write with the reactive client. Start reading at {@link io.tailrace.client.messaging.TailraceConnector}. */
@NullMarked
package io.tailrace.client.messaging;

import org.jspecify.annotations.NullMarked;
