// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.tiering.TieringStatus.Operation;
import io.tailrace.cluster.bus.DescribeSegments;
import io.tailrace.cluster.bus.PartitionKey;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class TieringStatusTest {

    @Test
    void aStoppedShardIsNoFailureOfTheStore() {
        PartitionKey key = new PartitionKey(new Uuid(1, 1), "t", 0);
        Vertx vertx = Vertx.vertx();
        Throwable cause = new Bus(vertx, 1, 1)
                .ask(0, new DescribeSegments(key, 0, 0))
                .transform(reply -> Future.succeededFuture(reply.cause()))
                .await();
        vertx.close().await();
        TieringStatus status = new TieringStatus();

        status.failed(Operation.CHECK, key.topicPartition(), cause);

        assertThat(cause).isInstanceOf(BusException.class);
        assertThat(status.errors(Operation.CHECK)).isZero();
        assertThat(status.problems(true)).isEmpty();
    }

    @Test
    void aPauseThatEndsWithItsEventLoopIsNoFailureOfTheStore() {
        Vertx vertx = Vertx.vertx();
        Future<Void> pause = vertx.timer(1, TimeUnit.DAYS);
        vertx.close().await();
        TieringStatus status = new TieringStatus();

        status.failed(Operation.CHECK, "a note", pause.cause());

        assertThat(status.errors(Operation.CHECK)).isZero();
        assertThat(status.problems(true)).isEmpty();
    }
}
