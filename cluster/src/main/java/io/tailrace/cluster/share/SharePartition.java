// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import io.tailrace.cluster.share.SavedShare.StateBatch;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * One partition as a share group reads it. Each record goes to one member at a time, until a member accepts it or the group gives
 * it up.
 *
 * <pre>
 *   AVAILABLE --acquire--> ACQUIRED --accept--------------------> ACKNOWLEDGED
 *       ^                     | `---reject, gap, last delivery--> ARCHIVED
 *       `--release, time out--'        `--> ARCHIVING --written to the dead letters--^
 * </pre>
 *
 * <p>Records between the start offset and the end offset are tracked in ranges; records after the end are available. The start
 * offset follows the oldest unfinished record. Only acquired records count against the limit of locks, so a record that is held
 * for long blocks no later ones.
 *
 * <p>A released record may have to wait before its next delivery. In a group that keeps the order of keys, it also waits for
 * earlier records of its key. While very many separate ranges wait, no new records are delivered, which limits the size of the
 * saved state.
 *
 * <p><b>Durability.</b> An acknowledgement may be confirmed once a later {@link #save} has been written. A failed write undoes
 * nothing: accepted records stay accepted while this object lives. After a reload, records with an unwritten state are delivered
 * again.
 */
public final class SharePartition {

    /** The saved state of about 50,000 ranges fits into one record. Members may split ranges that they hold when the limit is reached. */
    static final int MOST_RANGES = 20_000;

    private final InFlightRanges ranges = new InFlightRanges();
    private long startOffset;
    private long endOffset;
    private boolean changed;

    /** Null in a group without order. */
    private final @Nullable KeyOrder keys;

    /** Of a group without order. */
    public SharePartition(SavedShare saved) {
        this(saved, false);
    }

    /**
     * @param saved with a start offset that has been decided
     * @param byKey whether records of one key are handed out one after the other
     */
    public SharePartition(SavedShare saved, boolean byKey) {
        startOffset = saved.startOffset();
        endOffset = startOffset;
        // Where Kafka has written overlapping ranges, the one with more deliveries is newer, then the one that is
        // further.
        saved.batches().stream()
                .sorted(Comparator.comparingInt(StateBatch::deliveries).thenComparing(StateBatch::state))
                .forEach(batch -> restore(batch));
        advance();
        changed = false;
        keys = byKey ? new KeyOrder(startOffset) : null;
    }

    private void restore(StateBatch batch) {
        long first = Math.max(startOffset, batch.first());
        if (first <= batch.last()) {
            extendTo(batch.last());
            change(
                    first,
                    batch.last(),
                    range -> InFlight.unheld(range.first(), range.last(), batch.state(), batch.deliveries()));
        }
    }

    /** All records before it are done with. */
    public long startOffset() {
        return startOffset;
    }

    /** The first offset that was never looked at. */
    public long endOffset() {
        return endOffset;
    }

    /** How many records are acquired. */
    public long locked() {
        return ranges.locked();
    }

    /** Whether records of one key are handed out one after the other. */
    public boolean isByKey() {
        return keys != null;
    }

    /** Where to read on: the first offset that might be handed out. {@link Long#MAX_VALUE} if others have to be done with before. */
    public long nextOffset() {
        long unknown = keys == null ? endOffset : keys.knownTo();
        for (InFlight range : ranges.all()) {
            if (range.first() >= unknown) {
                break;
            }
            if (range.isReady()) {
                return range.first();
            }
        }
        return isFull() ? Long.MAX_VALUE : unknown;
    }

    /** Whether records that were never handed out have to wait until others are done with. */
    private boolean isFull() {
        return ranges.count() >= MOST_RANGES || (keys != null && keys.isFull());
    }

    /** Records before this offset are known by their keys; those from there on are to be found with theirs. */
    public long keysKnownTo() {
        return keys == null ? Long.MAX_VALUE : keys.knownTo();
    }

    /** Up to which offset to read to have so many records to hand out, if there are no gaps. */
    public long offsetOfNext(int records) {
        long missing = records;
        for (InFlight range : ranges.all()) {
            if (range.isReady()) {
                if (range.size() >= missing) {
                    return range.first() + missing - 1;
                }
                missing -= range.size();
            }
        }
        return endOffset + missing - 1;
    }

    /** How many records a member may have now at most. Dead letters that wait count as locks do, so that they cannot become ever more. */
    public int room(int maxRecords, ShareLimits limits) {
        return (int) Math.max(0, Math.min(maxRecords, limits.locks() - ranges.locked() - ranges.archiving()));
    }

    /**
     * Hands records out.
     *
     * @param fromOffset where the log was read from
     * @param found what was found there, in order; offsets between batches have no record, nor have those before the first one
     * @param maxRecords a batch is not divided for it, unless {@code exact}
     * @return what the member has now and did not have before, in order
     */
    public List<AcquiredRecords> acquire(
            String member,
            long fromOffset,
            List<FoundBatch> found,
            int maxRecords,
            boolean exact,
            ShareLimits limits,
            long nowMs) {
        Taking taking = new Taking(
                ranges,
                range -> archive(range, givenUp(limits)),
                member,
                room(maxRecords, limits),
                exact,
                limits,
                nowMs);
        long at = Math.max(fromOffset, startOffset);
        for (FoundBatch batch : found) {
            boolean isNew = keys == null ? batch.first() >= endOffset : batch.last() >= keys.knownTo();
            if (taking.isDone() || (isNew && isFull())) {
                break;
            }
            if (batch.last() >= at) {
                nothingBetween(at, batch.first() - 1);
                long first = Math.max(at, batch.first());
                if (batch.readable()) {
                    extendTo(batch.last());
                    learnKeys(batch);
                    taking.from(ranges.within(first, batch.last()));
                    ranges.join(first, batch.last());
                } else {
                    nothingBetween(first, batch.last());
                }
                at = batch.last() + 1;
            }
        }
        advance();
        return taking.taken();
    }

    /** From now on, records wait for earlier records of their key. */
    private void learnKeys(FoundBatch batch) {
        KeyOrder order = keys;
        if (order == null || batch.last() < order.knownTo()) {
            return;
        }
        long knownTo = order.knownTo();
        for (int i = 0; i < batch.keys().count(); i++) {
            long offset = batch.keys().offset(i);
            if (offset >= knownTo && offset >= startOffset) {
                InFlight record = ranges.touching(offset, offset).iterator().next();
                if (record.state() == DeliveryState.AVAILABLE
                        && !order.add(offset, batch.keys().hash(i))) {
                    ranges.within(offset, offset).forEach(it -> ranges.put(it.until(InFlight.NOT_THEIR_TURN)));
                }
            }
        }
        order.knowTo(batch.last() + 1);
    }

    /** There are no records between these offsets, both inclusive. A member that holds one of them will report the same. */
    public void nothingBetween(long first, long last) {
        long from = Math.max(first, startOffset);
        if (from > last) {
            return;
        }
        extendTo(last);
        for (InFlight range : ranges.within(from, last)) {
            if (range.state() == DeliveryState.AVAILABLE) {
                archive(range, DeliveryState.ARCHIVED);
            }
        }
        ranges.join(from, last);
        if (keys != null) {
            keys.knowTo(last + 1);
        }
        advance();
    }

    private void archive(InFlight range, DeliveryState how) {
        ranges.put(range.as(how));
        doneWith(range);
        changed = true;
    }

    /** These records are not delivered again. */
    private void doneWith(InFlight range) {
        if (keys != null) {
            keys.done(range.first(), range.last());
        }
    }

    private static DeliveryState givenUp(ShareLimits limits) {
        return limits.deadLetters() ? DeliveryState.ARCHIVING : DeliveryState.ARCHIVED;
    }

    /**
     * Takes in what a member says of its records: all of it, or nothing if it does not hold one of them. What lies before the start offset is
     * passed over: the log has been cut.
     */
    public Errors acknowledge(String member, List<Acknowledgement> said, ShareLimits limits, long nowMs) {
        for (Acknowledgement each : said) {
            long first = Math.max(each.first(), startOffset);
            if (first <= each.last() && !holds(member, first, each.last())) {
                return Errors.INVALID_RECORD_STATE;
            }
        }
        for (Acknowledgement each : said) {
            change(
                    Math.max(each.first(), startOffset),
                    each.last(),
                    range -> !range.isHeldBy(member)
                            ? range
                            : switch (each.type()) {
                                case ACCEPT -> range.as(DeliveryState.ACKNOWLEDGED);
                                case GAP -> range.as(DeliveryState.ARCHIVED);
                                case REJECT -> range.as(givenUp(limits));
                                case RELEASE -> returned(range, limits, nowMs);
                                case RENEW -> range.until(nowMs + limits.lockMs());
                            });
        }
        advance();
        return Errors.NONE;
    }

    private boolean holds(String member, long first, long last) {
        return last < endOffset && ranges.touching(first, last).stream().allMatch(range -> range.isHeldBy(member));
    }

    private static InFlight returned(InFlight range, ShareLimits limits, long nowMs) {
        return range.deliveries() >= limits.deliveries()
                ? range.as(givenUp(limits))
                : range.as(DeliveryState.AVAILABLE).until(limits.pausedUntilMs(range.deliveries(), nowMs));
    }

    /** A member has gone: others may have what it held. Returns whether it held anything. */
    public boolean release(String member, ShareLimits limits, long nowMs) {
        return giveBack(range -> range.isHeldBy(member), limits, nowMs);
    }

    /** Releases records with expired locks, and ends pauses. Returns whether there was anything to do. */
    public boolean expire(ShareLimits limits, long nowMs) {
        List<InFlight> rested = ranges.all().stream()
                .filter(range -> range.state() == DeliveryState.AVAILABLE && !range.isReady())
                .filter(range -> range.untilMs() <= nowMs)
                .toList();
        rested.forEach(range -> change(range.first(), range.last(), part -> part.until(0)));
        return giveBack(range -> range.state() == DeliveryState.ACQUIRED && range.untilMs() <= nowMs, limits, nowMs)
                || !rested.isEmpty();
    }

    private boolean giveBack(Predicate<InFlight> which, ShareLimits limits, long nowMs) {
        List<InFlight> back = ranges.all().stream().filter(which).toList();
        back.forEach(range -> change(range.first(), range.last(), part -> returned(part, limits, nowMs)));
        advance();
        return !back.isEmpty();
    }

    /** The locked records and their holders, by offset. */
    public List<Lock> locks() {
        return ranges.all().stream()
                .filter(range -> range.state() == DeliveryState.ACQUIRED)
                .map(range -> new Lock(
                        range.first(),
                        range.last(),
                        range.holder(),
                        range.deliveries(),
                        range.sinceMs(),
                        range.untilMs()))
                .toList();
    }

    /** When the next lock or pause ends; {@link Long#MAX_VALUE} if there is none. */
    public long nextExpiryMs() {
        long next = Long.MAX_VALUE;
        for (InFlight range : ranges.all()) {
            if (range.untilMs() > 0) {
                next = Math.min(next, range.untilMs());
            }
        }
        return next;
    }

    /** What waits for the dead letters and is written to do so: of that, a leader that dies hands nothing out again. */
    public List<GivenUp> givenUp(SavedShare written) {
        List<GivenUp> due = new ArrayList<>();
        for (StateBatch batch : written.batches()) {
            if (batch.state() == DeliveryState.ARCHIVING && batch.last() >= startOffset) {
                for (InFlight range : ranges.touching(Math.max(startOffset, batch.first()), batch.last())) {
                    if (range.state() == DeliveryState.ARCHIVING) {
                        due.add(new GivenUp(
                                Math.max(range.first(), batch.first()),
                                Math.min(range.last(), batch.last()),
                                range.deliveries()));
                    }
                }
            }
        }
        return due;
    }

    /** These records are among the dead letters, or are not to be. */
    public void setAside(long first, long last) {
        change(
                Math.max(first, startOffset),
                last,
                range -> range.state() == DeliveryState.ARCHIVING ? range.as(DeliveryState.ARCHIVED) : range);
        advance();
    }

    /** Records before this offset are no more. */
    public void logStartsAt(long offset) {
        if (offset > startOffset) {
            if (keys != null) {
                keys.done(startOffset, offset - 1);
                keys.knowTo(offset);
            }
            ranges.dropBefore(offset);
            startOffset = offset;
            endOffset = Math.max(endOffset, offset);
            changed = true;
            advance();
        }
    }

    private void extendTo(long last) {
        if (last >= endOffset) {
            ranges.put(InFlight.unheld(endOffset, last, DeliveryState.AVAILABLE, 0));
            endOffset = last + 1;
        }
    }

    private void change(long first, long last, UnaryOperator<InFlight> how) {
        for (InFlight range : ranges.within(first, last)) {
            InFlight next = how.apply(range);
            if (next.state() != range.state()) {
                changed = true;
                if (next.state() != DeliveryState.AVAILABLE) {
                    doneWith(next);
                }
            }
            ranges.put(next);
        }
        ranges.join(first, last);
    }

    private void advance() {
        long next = startOffset;
        for (InFlight range : ranges.all()) {
            if (!range.state().isFinal()) {
                break;
            }
            next = range.last() + 1;
        }
        if (next > startOffset) {
            ranges.dropBefore(next);
            startOffset = next;
        }
    }

    /** Whether there is anything to {@link #save} since it was done last. */
    public boolean isChanged() {
        return changed;
    }

    /** The state to write. Locked records are saved as available, with their deliveries counted. */
    public SavedShare save() {
        changed = false;
        if (keys != null) {
            keys.writing();
        }
        List<StateBatch> batches = new ArrayList<>();
        long done = 0;
        for (InFlight range : ranges.all()) {
            done += range.state().isFinal() ? range.size() : 0;
            if (range.deliveries() > 0 || range.state().isFinal()) {
                DeliveryState state = range.state() == DeliveryState.ACQUIRED ? DeliveryState.AVAILABLE : range.state();
                batches.add(new StateBatch(range.first(), range.last(), state, range.deliveries()));
            }
        }
        return new SavedShare(startOffset, (int) Math.min(Integer.MAX_VALUE, done), batches);
    }

    /** What was saved is not written: the next {@link #save} counts in its place. */
    public void notSaved() {
        changed = true;
        if (keys != null) {
            keys.notWritten();
        }
    }

    /** What was saved is written. Returns whether that lets others have their turn. */
    public boolean saved() {
        List<Long> next = keys == null ? List.of() : keys.written();
        for (long offset : next) {
            if (offset >= startOffset) {
                change(offset, offset, it -> it.untilMs() == InFlight.NOT_THEIR_TURN ? it.until(0) : it);
            }
        }
        return !next.isEmpty();
    }

    @Override
    public String toString() {
        return startOffset + ".." + endOffset + " " + ranges;
    }
}
