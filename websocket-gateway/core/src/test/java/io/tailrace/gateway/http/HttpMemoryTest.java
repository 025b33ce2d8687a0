// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.protocol.HeapBudgetException;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class HttpMemoryTest {

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void aRequestThatHasTimedOutHoldsUpNoOther() {
        ContextInternal context = (ContextInternal) vertx.getOrCreateContext();
        HttpMemory memory = new HttpMemory(MemoryAccount.fixed(100), 50);
        memory.take(context, 60).await();

        assertThatThrownBy(() -> memory.take(context, 50).await()).isInstanceOf(HeapBudgetException.class);

        assertThat(memory.take(context, 40).succeeded()).isTrue();
    }
}
