// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamRequest.Producer;
import io.tailrace.protocol.durable.StreamSettings;
import io.tailrace.protocol.durable.StreamWire;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * What is known about a key. The last record of each write has this state in its header, so the state is exactly as
 * durable as the data, and outlives the stream's older records. docs/storage-format.md describes the header.
 *
 * @param begin the offset of the stream's first record
 * @param tail the offset after its last message, or {@code begin} if it has none
 * @param count the number of its messages
 * @param producers the last write of each recent producer, the most recent last
 * @param byProducer whether the last of these made the last write
 * @param sinceTable the number of records after the last one whose header lists all producers
 * @param id see {@link StreamOffset#streamId}
 */
record StreamState(
        Kind kind,
        StreamSettings settings,
        long begin,
        long tail,
        long count,
        String streamSeq,
        List<Producer> producers,
        boolean byProducer,
        int sinceTable,
        long id) {

    static final String HEADER = "tailrace.stream";
    static final int MAX_PRODUCERS = 256;

    /** Each write lists all producers while there are at most this many, so that retention cannot remove one. */
    static final int FEW_PRODUCERS = 8;

    /** Stands for an offset that follows from where the log puts the write. */
    static final long PENDING = -1;

    static final StreamState MISSING = withoutStream(Kind.MISSING);
    static final StreamState FOREIGN = withoutStream(Kind.FOREIGN);

    private static final int VERSION = 0;

    enum Kind {
        MISSING,
        /** The key's last record was not written as a stream, or has an unknown format. */
        FOREIGN,
        OPEN,
        CLOSED
    }

    private static StreamState withoutStream(Kind kind) {
        return new StreamState(kind, StreamSettings.NONE, 0, 0, 0, "", List.of(), false, 0, StreamOffset.NO_ID);
    }

    /** Returns the state before the first write of a new stream. */
    static StreamState empty(StreamSettings settings, long id) {
        return new StreamState(Kind.OPEN, settings, PENDING, PENDING, 0, "", List.of(), false, 0, id);
    }

    boolean exists() {
        return kind == Kind.OPEN || kind == Kind.CLOSED;
    }

    StreamOffset start() {
        return new StreamOffset(begin, 0, id);
    }

    StreamOffset end() {
        return new StreamOffset(tail, count, id);
    }

    Optional<Producer> producer(String id) {
        for (Producer producer : producers.reversed()) {
            if (producer.id().equals(id)) {
                return Optional.of(producer);
            }
        }
        return Optional.empty();
    }

    /** Returns the state after a write that was accepted. */
    StreamState after(StreamRequest write) {
        int messages = write.messages().size();
        List<Producer> known =
                write.producer().map(it -> with(producers, List.of(it))).orElse(producers);
        // Listing n producers once in n records keeps the headers small, and a load short.
        int since = sinceTable + Math.max(1, messages);
        return new StreamState(
                write.close() ? Kind.CLOSED : Kind.OPEN,
                settings,
                begin,
                messages > 0 ? PENDING : tail,
                count + messages,
                write.streamSeq().isEmpty() ? streamSeq : write.streamSeq(),
                known,
                write.producer().isPresent(),
                known.size() <= FEW_PRODUCERS || since >= known.size() ? 0 : since,
                id);
    }

    /** Returns this state with a header that lists all producers, and so needs no older record. */
    StreamState withTable() {
        return new StreamState(kind, settings, begin, tail, count, streamSeq, producers, byProducer, 0, id);
    }

    private static List<Producer> with(List<Producer> older, List<Producer> newer) {
        List<Producer> all = new ArrayList<>(older);
        for (Producer producer : newer) {
            all.removeIf(it -> it.id().equals(producer.id()));
            all.add(producer);
            if (all.size() > MAX_PRODUCERS) {
                all.remove(UserProducers.toForget(all));
            }
        }
        return List.copyOf(all);
    }

    /** Fills in the pending offsets, given the offset of the write's last record. */
    StreamState at(long offset) {
        long first = begin == PENDING ? offset - Math.max(0, count - 1) : begin;
        long end = tail != PENDING ? tail : count == 0 ? first : offset + 1;
        return new StreamState(kind, settings, first, end, count, streamSeq, producers, byProducer, sinceTable, id);
    }

    /** Returns the header of a write's last record. */
    byte[] header() {
        StreamWire.Writer out =
                new StreamWire.Writer().number(VERSION).number(count).flag(true);
        out.flag(kind == Kind.CLOSED)
                .number(begin)
                .number(tail)
                .settings(settings)
                .text(streamSeq);
        List<Producer> listed = sinceTable == 0 ? producers : byProducer ? List.of(producers.getLast()) : List.of();
        out.number(listed.size());
        listed.forEach(out::producer);
        return out.flag(byProducer).number(sinceTable).number(id).toBytes();
    }

    /** Returns the header of a message that another one of the same write follows. */
    static byte[] header(long number) {
        return new StreamWire.Writer()
                .number(VERSION)
                .number(number)
                .flag(false)
                .toBytes();
    }

    /** Returns the number of a record's message in its stream, counted from 1; or 0 if the record has no message. */
    static long number(Record record) {
        try {
            StreamWire.Reader in = reader(record);
            return in == null || record.valueSize() <= 0 ? 0 : in.number();
        } catch (IllegalArgumentException foreign) {
            return 0;
        }
    }

    /** Returns the state that a record has, with only the producers that it lists. */
    static StreamState of(Record record) {
        if (!record.hasValue()) {
            return MISSING;
        }
        try {
            StreamWire.Reader in = reader(record);
            long count = in == null ? 0 : in.number();
            return in != null && in.flag() ? read(in, count).at(record.offset()) : FOREIGN;
        } catch (IllegalArgumentException malformed) {
            return FOREIGN;
        }
    }

    private static StreamState read(StreamWire.Reader in, long count) {
        Kind kind = in.flag() ? Kind.CLOSED : Kind.OPEN;
        long begin = in.number();
        long tail = in.number();
        StreamSettings settings = in.settings();
        String streamSeq = in.text();
        List<Producer> producers = new ArrayList<>();
        for (int left = in.length(); left > 0; left--) {
            producers.add(in.requiredProducer());
        }
        boolean byProducer = in.flag() && !producers.isEmpty();
        return new StreamState(
                kind,
                settings,
                begin,
                tail,
                count,
                streamSeq,
                List.copyOf(producers),
                byProducer,
                Math.clamp(in.number(), 0, MAX_PRODUCERS),
                in.hasMore() ? in.number() : StreamOffset.NO_ID);
    }

    private static StreamWire.@Nullable Reader reader(Record record) {
        for (Header header : record.headers()) {
            if (header.key().equals(HEADER) && header.value() != null) {
                StreamWire.Reader in = new StreamWire.Reader(header.value());
                return in.number() == VERSION ? in : null;
            }
        }
        return null;
    }

    /** Returns true if the states of a key's last records, the newest first, include all producers. */
    static boolean isComplete(List<StreamState> records) {
        return !records.isEmpty()
                && (!records.getFirst().exists() || records.stream().anyMatch(StreamState::hasTable));
    }

    private boolean hasTable() {
        return exists() && sinceTable == 0;
    }

    /** Combines the states of a key's last records, the newest first. */
    static StreamState merge(List<StreamState> records) {
        if (records.isEmpty()) {
            return MISSING;
        }
        StreamState last = records.getFirst();
        if (last.sinceTable == 0) {
            return last;
        }
        List<Producer> listed = new ArrayList<>();
        for (StreamState record : records) {
            listed.addAll(0, record.producers);
            if (record.hasTable()) {
                break;
            }
        }
        return new StreamState(
                last.kind,
                last.settings,
                last.begin,
                last.tail,
                last.count,
                last.streamSeq,
                with(List.of(), listed),
                last.byProducer,
                last.sinceTable,
                last.id);
    }

    /** Estimates the heap that this state takes. */
    long heapBytes() {
        long bytes = 256L + settings.contentType().length() + streamSeq.length();
        for (Producer producer : producers) {
            bytes += 96 + producer.id().length();
        }
        return bytes;
    }

    /** Returns a reply that describes the stream's end. */
    StreamReply reply(Status status, String text, StreamRequest request) {
        return exists()
                ? new StreamReply(
                        status,
                        text,
                        settings,
                        end().text(),
                        true,
                        kind == Kind.CLOSED,
                        List.of(),
                        request.producer().flatMap(it -> producer(it.id())))
                : StreamReply.error(status, text);
    }

    /** Returns the error for a key that is no stream. */
    StreamReply absence() {
        return kind == Kind.FOREIGN
                ? StreamReply.error(
                        Status.CONFLICT,
                        "the last record of this key was not written as a stream; delete the stream to begin anew")
                : StreamReply.error(Status.NOT_FOUND, "there is no such stream");
    }
}
