// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.broker.controller.ControllerClient;
import io.vertx.core.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * What dead letters need of the node around them.
 *
 * @param producerIds a new one each time
 * @param createsTopics whether a topic for them is created when it is missing (errors.deadletterqueue.auto.create.topics.enable)
 */
public record DeadLetterPorts(
        ClusterLog log,
        ControllerClient controller,
        Supplier<Future<Long>> producerIds,
        BooleanSupplier createsTopics) {}
