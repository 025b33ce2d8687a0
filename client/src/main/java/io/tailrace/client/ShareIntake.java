// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.internal.consume.Claim;
import io.tailrace.client.internal.consume.LockedRecord;
import io.tailrace.client.internal.consume.SharingMember;
import io.vertx.core.AsyncResult;
import io.vertx.core.Promise;
import java.util.List;

/** Locks as many records of a share group as a run can start. It runs only on the subscriber's context. */
final class ShareIntake implements Intake {
    private final SharingMember member;
    private final RecordWork<?, ?> records;
    private final ProcessingRun<?, ?> run;
    private final Promise<Void> end;

    /** The records that were requested and have not arrived. */
    private long requested;

    private boolean isReading;
    private boolean isScheduled;

    /** @param end completed when the stream ends */
    ShareIntake(SharingMember member, RecordWork<?, ?> records, ProcessingRun<?, ?> run, Promise<Void> end) {
        this.member = member;
        this.records = records;
        this.run = run;
        this.end = end;
        member.ending().onSuccess(now -> records.user().runOnContext(here -> run.advance()));
    }

    @Override
    public void read() {
        if (!isScheduled) {
            isScheduled = true;
            records.user().runOnContext(later -> {
                isScheduled = false;
                if (!end.future().isComplete()) {
                    request();
                }
            });
        }
    }

    private void request() {
        long room = run.room();
        if (room != requested) {
            member.request(room - requested);
            requested = room;
        }
        if (!isReading) {
            isReading = true;
            records.bridge().own().runOnContext(there -> member.next()
                    .onComplete(next -> records.user().runOnContext(back -> arrived(next))));
        }
    }

    private void arrived(AsyncResult<List<LockedRecord>> next) {
        isReading = false;
        if (next.failed()) {
            end.tryFail(next.cause());
        } else if (next.result().isEmpty()) {
            end.tryComplete();
        } else {
            requested -= next.result().size();
            for (LockedRecord locked : next.result()) {
                run.add(locked);
                locked.cancelled().onSuccess(lost -> records.user().runOnContext(here -> run.cancelCalls(locked)));
            }
            run.advance();
            read();
        }
    }

    @Override
    public boolean lacksRoom(Claim claim) {
        return member.ending().isComplete();
    }

    /** Locks belong to the sessions with the leaders, so they need no coordinator. */
    @Override
    public boolean isConfirmed() {
        return true;
    }
}
