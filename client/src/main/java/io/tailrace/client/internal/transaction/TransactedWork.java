// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.transaction;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.net.Operation;
import io.tailrace.client.internal.runtime.Bridge;
import io.tailrace.client.internal.transaction.Transactor.Transaction;
import io.vertx.core.Future;
import java.util.concurrent.CancellationException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One subscription to {@code Producer.inTransaction}. It commits when the work completes, and aborts when the work
 * fails, is cancelled or times out. Its state is confined to the client's context.
 */
public final class TransactedWork {

    private final Bridge bridge;
    private final Operation operation;
    private final Transactor transactor;
    private @Nullable Transaction txn;
    private boolean isCancelled;

    public TransactedWork(Bridge bridge, Operation operation, Transactor transactor) {
        this.bridge = bridge;
        this.operation = operation;
        this.transactor = transactor;
    }

    public <T> Uni<T> run(Function<Transaction, Uni<T>> work) {
        return operation
                .request(this::begin)
                .onItem()
                .transformToUni(mine -> {
                    Uni<T> tooLate = operation.step(() -> mine.overdue().mapEmpty());
                    return Uni.combine()
                            .any()
                            .of(Uni.createFrom().deferred(() -> work.apply(mine)), tooLate)
                            .onItem()
                            .call(() -> operation.request(() -> commit(mine)))
                            .onFailure()
                            .recoverWithUni(
                                    cause -> bridge.uni(operation.caller(), () -> transactor.fail(mine, cause)));
                })
                .onCancellation()
                .invoke(() -> bridge.own().runOnContext(go -> cancel()));
    }

    private Future<Transaction> begin() {
        return transactor.begin().onSuccess(mine -> {
            txn = mine;
            if (isCancelled) {
                cancel();
            }
        });
    }

    private Future<Void> commit(Transaction mine) {
        operation.beforeSend();
        return transactor.commit(mine).onFailure(failure -> {
            if (isCancelled) {
                cancel(); // no subscriber is left to abort it
            }
        });
    }

    private void cancel() {
        isCancelled = true;
        if (txn != null) {
            transactor.abort(txn, new CancellationException("the transaction was cancelled"));
        }
    }
}
