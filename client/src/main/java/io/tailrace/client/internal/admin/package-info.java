// SPDX-License-Identifier: Apache-2.0
/** Admin requests and the health check. Not a public API. */
@NullMarked
package io.tailrace.client.internal.admin;

import org.jspecify.annotations.NullMarked;
