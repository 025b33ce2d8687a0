// SPDX-License-Identifier: Apache-2.0
/** Connections to brokers, their security, the cluster's metadata, and the order in which a client closes. Not a public API. */
@NullMarked
package io.tailrace.client.internal.net;

import org.jspecify.annotations.NullMarked;
