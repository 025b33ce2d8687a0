// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.outbox.ClusterLog;
import io.vertx.core.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The dependencies of {@link DeadLetters}.
 *
 * @param producerIds returns a new id on each call
 * @param createsTopics {@code errors.deadletterqueue.auto.create.topics.enable}
 */
public record DeadLetterDependencies(
        ClusterLog log,
        ControllerClient controller,
        Supplier<Future<Long>> producerIds,
        BooleanSupplier createsTopics) {}
