// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.cluster.bus.LogCursor;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.batch.BatchScan;
import io.tailrace.gateway.batch.Excerpt;
import io.tailrace.gateway.log.KeyedExcerpt;
import io.tailrace.gateway.log.KeyedResult;
import io.tailrace.gateway.log.Later;
import io.tailrace.gateway.log.LogReads;
import io.tailrace.gateway.lookup.KeyHashes;
import io.tailrace.gateway.lookup.LookupCall;
import io.tailrace.gateway.lookup.PackedOffsets;
import io.tailrace.gateway.lookup.RowQuery;
import io.tailrace.gateway.lookup.ValueFilter;
import io.tailrace.gateway.position.Position;
import io.tailrace.gateway.position.Range;
import io.tailrace.gateway.request.ErrorCode;
import io.tailrace.gateway.tail.TopicTap;
import io.tailrace.protocol.view.ViewKeys;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Feeds a {@link ViewTable} from the tail of the view's partition, and decides whether it is partial. It reads on its own while the tail does not
 * continue at its position. Belongs to its {@link TableLane}.
 */
final class ViewFeed implements ViewLookups.Leader, LagWatch.Watched {

    private static final Logger LOG = LoggerFactory.getLogger(ViewFeed.class);

    /** The heap of the records that one look-up of replaced rows covers. */
    private static final int STEP_BYTES = 1 << 20;

    /** After this many failed checks, clients that have no rows yet get an error. A normal failover causes fewer. */
    private static final int MAX_FAILED_CHECKS = 10;

    final ViewTable table;

    private final Tables.Dependencies deps;
    private final TopicImage topic;
    private final PartitionKey partition;
    private final Later later;
    private final MemoryAccount unappliedReads;
    private final Consumer<ViewFeed> onLost;
    private final TopicTap tap;
    private final Freshness freshness;
    private final ViewCurrency currency = new ViewCurrency();

    /** Null while the feed is outside the tail. */
    private @Nullable TailInbox inbox;

    /** Where the next read begins; null before the first check. */
    private @Nullable Position position;

    private volatile long longestPauseMs;
    private long stepBytes;
    private int failedChecks;
    private boolean hasBegun;
    private boolean wasPartial;
    private boolean isBusy;
    private boolean isFailing;
    private boolean isClosed;

    /** @param onLost is called if the table has missed records, or the log has lost some */
    ViewFeed(
            Tables.Dependencies deps,
            TopicImage topic,
            LaneServices shared,
            MemoryAccount unappliedReads,
            Consumer<ViewFeed> onLost) {
        this.deps = deps;
        this.topic = topic;
        this.partition = PartitionKey.of(topic, 0);
        this.later = shared.later();
        this.unappliedReads = unappliedReads;
        this.onLost = onLost;
        this.freshness = new Freshness(later.nowMs());
        this.tap = new TopicTap(deps.tails(), topic.id());
        this.table = new ViewTable(topic.id(), shared, this, this::isPartial);
        // Look-ups wait for the feed's position, which a read of some keys would report late.
        tap.add(List.of());
    }

    @Override
    public Future<LookupCall.FoundRows> find(long minOffset, RowQuery query) {
        return inNewTask(deps.lookups().findRows(new LookupCall.FindRows(partition, minOffset, query)));
    }

    @Override
    public Future<LookupCall.Selected> select(Position from, long until, KeyHashes keys, int maxBytes) {
        return inNewTask(deps.lookups()
                .select(new LookupCall.Select(
                        partition, from, until, PackedOffsets.NONE, List.of(keys), ValueFilter.NONE, maxBytes)));
    }

    private Future<LookupCall.Replaced> findReplaced(long minOffset, PackedOffsets offsets) {
        return inNewTask(deps.lookups().findReplaced(new LookupCall.FindReplaced(partition, minOffset, offsets)));
    }

    /** The table's callbacks are not reentrant. */
    private <T> Future<T> inNewTask(Future<T> call) {
        Promise<T> done = Promise.promise();
        call.onComplete(result -> later.execute(() -> done.handle(result)));
        return done.future();
    }

    @Override
    public Selections selections() {
        return table.selections;
    }

    @Override
    public long lagMs() {
        return selections().readers.isEmpty()
                ? 0
                : Math.max(0, later.nowMs() - freshness.currentAsOfMs() - TableLane.TICK_MS);
    }

    @Override
    public long greatestLagMs() {
        return Math.max(lagMs(), longestPauseMs);
    }

    private boolean isPartial() {
        return !currency.isCurrentAt(table.lookups.position().offset()) || lagMs() > LagWatch.MAX_LAG_MS;
    }

    void tick() {
        long nowMs = later.nowMs();
        freshness.tick(nowMs);
        if (!isBusy && freshness.isBehind() && freshness.stalledMs(nowMs) > TableLane.TICK_MS / 2) {
            leaveTail();
            step();
        }
        if (freshness.beginCheck(nowMs)) {
            int askedEpoch = leaderEpoch();
            // The state comes first, so that the log's end includes the records that have made the view current.
            findReplaced(0, PackedOffsets.NONE)
                    .compose(state -> inNewTask(LogReads.ranges(deps.logs(), topic, List.of(0)))
                            .onSuccess(ranges -> onChecked(state.isCurrent(), ranges, askedEpoch, nowMs)))
                    .onFailure(failure -> {
                        LOG.debug("{}: could not get the state of the view", topic.name(), failure);
                        onCheckFailed();
                    });
        }
        table.tick(lagMs(), freshness.backlog());
        longestPauseMs = table.lookups.longestPauseMs();
    }

    private int leaderEpoch() {
        return partition
                .in(deps.metadata().image())
                .map(PartitionImage::leaderEpoch)
                .orElse(LogCursor.NO_EPOCH);
    }

    private void onCheckFailed() {
        freshness.onCheckFailed();
        if (++failedChecks >= MAX_FAILED_CHECKS) {
            table.selections.readersInOrder().stream()
                    .filter(PageReader::awaitsFirstPage)
                    .forEach(it -> it.fail(
                            ErrorCode.UNAVAILABLE,
                            "this node gets no rows from the leader of the view; retry later, or at another node"));
        }
    }

    private void onChecked(boolean isCurrent, List<Range> ranges, int askedEpoch, long askedMs) {
        if (ranges.isEmpty() || isClosed) {
            onCheckFailed();
            return;
        }
        failedChecks = 0;
        Range log = ranges.getFirst();
        if (!hasBegun) {
            position = Position.at(Math.max(log.from(), log.until() - 1)); // The last batch has the leader epoch.
        }
        if (isCurrent) {
            currency.onCurrent(log.until(), askedEpoch, askedMs);
        } else {
            currency.onNotCurrent(leaderEpoch(), later.nowMs());
        }
        if (!freshness.onChecked(log.until(), later.nowMs())) {
            leaveTail();
        }
        onProgress();
        step();
    }

    private void onProgress() {
        freshness.moveTo(table.lookups.position().offset(), later.nowMs());
        if (wasPartial != isPartial()) {
            wasPartial = !wasPartial;
            table.selections.all().forEach(Selection::wake);
        }
    }

    private void step() {
        TailInbox reads = inbox;
        if (isBusy || isClosed || position == null || (reads != null && reads.isEmpty() && !reads.isDetached())) {
            return;
        }
        isBusy = true;
        Future.succeededFuture(position)
                .compose(at -> !table.unapplied().isEmpty()
                        ? Future.<Void>succeededFuture()
                        : reads == null ? read(at) : drain(reads))
                .compose(read -> apply())
                .onComplete(this::onStep);
    }

    private void onStep(AsyncResult<Void> step) {
        if (isClosed) {
            return;
        }
        Runnable next = () -> {
            isBusy = false;
            step();
        };
        if (step.succeeded()) {
            table.lookups.onApplied(Objects.requireNonNull(position));
            onProgress();
            later.execute(next);
        } else {
            boolean isLost = step.cause() instanceof OffsetOutOfRangeException;
            boolean isExpected = isLost
                    || (step.cause() instanceof RetriableException
                            && !(step.cause() instanceof CorruptRecordException));
            LOG.atLevel(isExpected || isFailing ? Level.DEBUG : Level.WARN)
                    .setCause(step.cause())
                    .log("{}: a read for the tables of a view failed, and is retried", topic.name());
            leaveTail();
            later.after(
                    TimeUnit.MILLISECONDS.toNanos(PartitionFollower.RETRY_MS),
                    isLost ? () -> onLost.accept(this) : next);
        }
        isFailing = step.failed();
    }

    private Future<Void> drain(TailInbox reads) {
        stepBytes = 0;
        while (inbox != null && stepBytes < STEP_BYTES / 2) {
            KeyedExcerpt read = reads.poll();
            if (read == null) {
                break;
            }
            Position at = Objects.requireNonNull(position);
            Position end = read.excerpt().end();
            boolean isOld = end.offset() <= at.offset() && end.leaderEpoch() <= at.leaderEpoch();
            if (!isOld
                    && !(read.keysVersion() == KeyedResult.ALL_KEYS
                            && read.excerpt().holds(at)
                            && take(read.excerpt(), at))) {
                leaveTail();
            }
        }
        if (reads.isDetached()) {
            leaveTail();
        }
        return Future.succeededFuture();
    }

    private Future<Void> read(Position at) {
        stepBytes = 0;
        return inNewTask(LogReads.ask(deps.logs(), partition, at, PartitionFollower.CATCH_UP_BYTES))
                .map(step -> onRead(step, at))
                .onFailure(failure -> LogReads.reportDamage(deps.logs(), partition, at, failure))
                .mapEmpty();
    }

    private Position onRead(LogCursor.Step step, Position at) {
        Excerpt read = new Excerpt(at, List.of(), LogReads.copyAndRelease(LogCursor.storedOf(step)));
        long end =
                switch (step) {
                    case LogCursor.Records it -> it.log().stableEnd();
                    case LogCursor.AtEnd it -> it.log().stableEnd();
                    case LogCursor.Gap it -> it.nextOffset();
                    case LogCursor.Trimmed it -> throw missedRecords();
                    case LogCursor.Diverged it -> throw missedRecords();
                    case LogCursor.RetryAfter it -> throw it.error().exception();
                };
        if (isClosed || (hasBegun && step instanceof LogCursor.Gap)) {
            throw missedRecords();
        }
        freshness.onRead(true, later.nowMs());
        if (hasBegun) {
            take(read, at);
        } else {
            hasBegun = true;
            position = step instanceof LogCursor.Gap ? Position.at(end) : read.end();
        }
        Position next = Objects.requireNonNull(position);
        if (next.offset() >= end) {
            inbox = new TailInbox(unappliedReads, () -> later.execute(this::step));
            if (tap.attach(partition, inbox, next).offset() > next.offset()) {
                leaveTail();
            }
        }
        return next;
    }

    /** Returns false if the step had no room for all records. */
    private boolean take(Excerpt read, Position at) {
        if (!read.isGapless()) {
            throw missedRecords();
        }
        BatchScan scan = new BatchScan(at);
        try {
            return scan.run(read.aborted(), read.batches(), record -> {
                boolean isRow = record.hasKey() && !ViewKeys.isReserved(record.key());
                boolean hasRoom = stepBytes < STEP_BYTES || (isRow && table.continuesChange(record));
                stepBytes += hasRoom && isRow ? table.read(record) : 0;
                return hasRoom;
            });
        } finally {
            position = scan.position();
            table.lookups.onRead(position.offset());
        }
    }

    private Future<Void> apply() {
        PackedOffsets offsets = table.unapplied();
        return offsets.isEmpty()
                ? Future.succeededFuture()
                : findReplaced(table.lookups.readOffset(), offsets)
                        .compose(replaced ->
                                !isClosed && table.apply(replaced) ? apply() : Future.failedFuture(missedRecords()));
    }

    private static OffsetOutOfRangeException missedRecords() {
        return new OffsetOutOfRangeException("the changes since the table's position are no longer known");
    }

    private void leaveTail() {
        TailInbox left = inbox;
        inbox = null;
        if (left != null) {
            tap.detach(partition, left);
            left.clear();
        }
    }

    /** Call it once. It returns the former readers. */
    List<PageReader> close() {
        isClosed = true;
        leaveTail();
        tap.remove(List.of());
        tap.close();
        return table.close();
    }
}
