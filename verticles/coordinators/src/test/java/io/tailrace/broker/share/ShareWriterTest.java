// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.share.AcknowledgeType;
import io.tailrace.cluster.share.Acknowledgement;
import io.tailrace.cluster.share.FoundBatch;
import io.tailrace.cluster.share.SavedShare;
import io.tailrace.cluster.share.ShareLimits;
import io.tailrace.cluster.share.SharePartition;
import io.tailrace.cluster.share.ShareStateAnswer;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ShareWriterTest {

    private static final ShareLimits LIMITS = new ShareLimits(1_000, 5, 200);

    private final Vertx vertx = Vertx.vertx();
    private final Promise<ShareStateAnswer> coordinator = Promise.promise();
    private final List<Errors> told = new ArrayList<>();
    private final ShareWriter writer =
            new ShareWriter(vertx, (epoch, changes) -> coordinator.future(), () -> {}, refused -> {}, written -> {});

    @AfterEach
    void close() {
        vertx.close().await();
    }

    /** A member has accepted a record, and waits to hear that this is written. */
    private void accept() {
        SharePartition share = new SharePartition(SavedShare.startingAt(0));
        share.acquire("a", 0, List.of(new FoundBatch(0, 0, true)), 1, true, LIMITS, 0);
        share.acknowledge("a", List.of(new Acknowledgement(0, 0, AcknowledgeType.ACCEPT)), LIMITS, 0);
        writer.begin(share, 1);
        writer.await(told::add);
        writer.write();
        assertThat(told).isEmpty();
    }

    @Test
    void reportsWhenItIsWritten() {
        accept();
        coordinator.complete(ShareStateAnswer.refused(Errors.NONE, ""));
        assertThat(told).containsExactly(Errors.NONE);
    }

    /** The next leader may have loaded the state before this write, and would deliver the record again. */
    @Test
    void confirmsNothingThatIsWrittenAfterItsEnd() {
        accept();
        writer.end(Errors.NOT_LEADER_OR_FOLLOWER);
        coordinator.complete(ShareStateAnswer.refused(Errors.NONE, ""));
        assertThat(told).containsExactly(Errors.NOT_LEADER_OR_FOLLOWER);
    }
}
