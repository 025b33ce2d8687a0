// SPDX-License-Identifier: Apache-2.0
/**
 * The controller: a pure machine that turns requests into metadata records. Start reading at
 * {@link io.tailrace.cluster.controller.Controller}; {@link io.tailrace.cluster.controller.Decisions} routes each
 * request to the class that decides it.
 *
 * <p>One thread owns the controller.
 */
@NullMarked
package io.tailrace.cluster.controller;

import org.jspecify.annotations.NullMarked;
