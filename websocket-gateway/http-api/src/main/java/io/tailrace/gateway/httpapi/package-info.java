// SPDX-License-Identifier: Apache-2.0
/**
 * The routes of plain HTTP and server-sent events, with one class for each resource. Start reading at
 * {@link io.tailrace.gateway.httpapi.HttpSite}.
 */
@NullMarked
package io.tailrace.gateway.httpapi;

import org.jspecify.annotations.NullMarked;
