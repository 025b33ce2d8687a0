// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.session.Credit;
import io.tailrace.gateway.session.ErrorCode;
import io.tailrace.gateway.session.Partitions;
import io.tailrace.gateway.wire.RowsWriter;
import io.tailrace.gateway.wire.View;
import io.vertx.core.Future;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's access to a table. The client asks for one page at a time, so nothing is queued for it. Any thread may call
 * the public methods; the state belongs to its {@link TableLane}.
 */
public final class TableReader {
    private static final Logger LOG = LoggerFactory.getLogger(TableReader.class);
    private static final long RETRY_MS = 1_000;

    /** Receives the results on the thread of the tables. */
    public interface Listener {
        void onPage(TablePage page);

        /** Reports that the table has ended for this reader. */
        void onError(ErrorCode code, String text);
    }

    /** The point after a page, without the page's bytes. */
    public static final class Bookmark {
        private final Cursor cursor;

        /** Marks the start for a client that has the rows of this token. Any other text gives a whole snapshot. */
        public Bookmark(String token) {
            this.cursor = new Cursor.Start(TableToken.parse(token));
        }

        public Bookmark(TablePage delivered) {
            this.cursor = delivered.next;
        }
    }

    private record Request(Cursor cursor, Credit.Grant limit) {}

    final Uuid topicId;
    final Partitions partitions;
    final View view;

    /** The ranges that this reader keeps in its table. */
    List<KeyRanges.KeyRange> ranges = List.of();

    private final TableLane lane;
    private final Listener listener;
    private @Nullable TableHost host;
    private @Nullable Selection selection;
    private @Nullable Request request;
    private long lastUnneeded = Long.MAX_VALUE;
    private boolean isScheduled;
    private boolean isFailing;
    private boolean isClosed;

    TableReader(TableLane lane, Uuid topicId, Partitions partitions, View view, Listener listener) {
        this.lane = lane;
        this.topicId = topicId;
        this.partitions = partitions;
        this.view = view;
        this.listener = listener;
    }

    /** Asks for the next page, which comes as soon as there is one. A caller that discards it may ask again. */
    public void request(Bookmark after, Credit.Grant limit) {
        lane.execute(() -> {
            request = new Request(after.cursor, limit);
            if (!isScheduled) {
                serve();
            }
        });
    }

    public void close() {
        lane.execute(() -> {
            if (!isClosed) {
                isClosed = true;
                leave();
                lane.onClosed(this);
            }
        });
    }

    void leave() {
        if (host != null) {
            host.remove(this, selection);
        }
        moveTo(null);
    }

    void moveTo(@Nullable TableHost next) {
        ranges = List.of();
        host = next;
        selection = null;
        lastUnneeded = Long.MAX_VALUE;
    }

    void admit(Table table) {
        table.ranges().serve(ranges);
        selection = table.select(view);
        selection.readers.add(this);
        wake();
    }

    void fail(ErrorCode code, String text) {
        moveTo(null);
        listener.onError(code, text);
    }

    long lastUnneeded() {
        return lastUnneeded;
    }

    /** Serves a waiting request in a task of its own, so that readers take turns with the reads of the log. */
    void wake() {
        if (request != null && !isScheduled) {
            isScheduled = true;
            lane.execute(this::serve);
        }
    }

    private void serve() {
        isScheduled = true;
        RegistryLag.retrying(this::tryToServe).onComplete(result -> {
            if (result.succeeded()) {
                isScheduled = false;
            } else {
                if (!isFailing) {
                    LOG.warn(
                            "cannot filter or decode the rows of a table, and will retry; topicId={}",
                            topicId,
                            result.cause());
                }
                reportPartial();
                lane.after(RETRY_MS, this::serve);
            }
            isFailing = result.failed();
        });
    }

    private Future<Void> tryToServe() {
        try {
            if (selection == null) {
                reportPartial(); // The reader's table is being loaded again.
            } else if (request != null) {
                lastUnneeded = selection.lastUnneeded(request.cursor);
                if (!selection.isCurrent(request.cursor)) {
                    deliver(lane.pages().get(selection, request.cursor, request.limit));
                }
            }
            return Future.succeededFuture();
        } catch (RuntimeException failure) {
            return Future.failedFuture(failure);
        }
    }

    /** Tells a client that takes its rows for live that they may be old. */
    private void reportPartial() {
        if (host != null && request != null && request.cursor instanceof Cursor.Round at && !at.isPartial()) {
            Cursor next = new Cursor.Round(at.selection(), at.since(), at.at(), at.end(), true);
            deliver(new TablePage(new RowsWriter(view, request.limit), false, next, TableToken.NONE));
        }
    }

    private void deliver(TablePage page) {
        request = null;
        listener.onPage(page);
    }
}
