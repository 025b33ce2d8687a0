// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequestSequencerTest {

    private final RequestSequencer order = new RequestSequencer();
    private final List<String> begun = new ArrayList<>();

    private Future<Void> run(long connectionId, String name, Future<Void> step) {
        return order.run(connectionId, () -> {
            begun.add(name);
            return step;
        });
    }

    @Test
    void aStepThatTakesLongIsNotOvertaken() {
        Promise<Void> slow = Promise.promise();
        run(1, "slow", slow.future()).onComplete(done -> begun.add("what follows slow"));
        Future<Void> quick = run(1, "quick", Future.succeededFuture());
        run(2, "of another", Future.succeededFuture());
        assertThat(begun).containsExactly("slow", "of another");
        slow.fail("however it ends");
        assertThat(begun).containsExactly("slow", "of another", "what follows slow", "quick");
        assertThat(quick.succeeded()).isTrue();
        run(1, "later", Future.succeededFuture());
        assertThat(begun).endsWith("later");
    }
}
