// SPDX-License-Identifier: Apache-2.0
/**
 * The controller on a node: runs the machine of {@code cluster.controller}, and publishes the committed metadata. Start reading
 * at {@link io.tailrace.broker.controller.ControllerClient}.
 */
@NullMarked
package io.tailrace.broker.controller;

import org.jspecify.annotations.NullMarked;
