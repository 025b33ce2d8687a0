// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

final class CommandExceptionTest {

    @Test
    void otherAdviceKeepsAReasonThatHasASemicolon() {
        IOException cause = new IOException("reset; no route");
        CommandException failure = Dial.toCommandException(new Address("localhost", 9092), cause);
        String reason = "cannot talk to localhost:9092: reset; no route";

        assertThat(failure.reason()).isEqualTo(reason);
        assertThat(failure).hasMessage(reason + "; name another broker with --server");
        assertThat(failure.withAdvice("ask another node"))
                .hasMessage(reason + "; ask another node")
                .hasCause(cause);
    }

    @Test
    void adviceDoesNotPreventARetry() {
        CommandException failure = CommandException.refused("group g", Errors.NOT_COORDINATOR.code(), null)
                .withAdvice("try again");

        assertThat(failure.isRetriable()).isTrue();
        assertThat(failure.isCoordinatorMoving()).isTrue();
    }

    @Test
    void addsNoAdviceToThatOfAReleasedNode() {
        short code = Errors.INVALID_REPLICATION_FACTOR.code();
        String released =
                "Replication factor 3 needs as many nodes; 1 is registered. Ask for fewer replicas, or start more nodes.";

        assertThat(CommandException.refused("topic orders", code, released)).hasMessage("topic orders: " + released);
        assertThat(CommandException.refused("topic orders", code, "Too few brokers."))
                .hasMessageEndingWith("Use --replicas 1, or start more nodes.");
    }
}
