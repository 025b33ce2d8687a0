// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.replication.CopySession;
import io.tailrace.cluster.replication.FetchAnswer;
import io.tailrace.cluster.replication.FetchNumber;
import io.tailrace.cluster.replication.FetchPosition;
import io.tailrace.log.epoch.EpochEnd;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Encodes and decodes a {@link ReplicaMessage}. Big-endian; the first byte is the kind.
 *
 * <pre>
 * 5 Fetch    follower int, broker epoch long, max wait int, max bytes int, count int,
 *            each: topic id 16, partition int, leader epoch int, fetch offset long, last fetched epoch int,
 *                  log start long                                                                              (44 bytes)
 * 3 Release  follower int
 * 7 Fetch    as 5, with session long and number int before the count; each part ends with its high watermark long (52 bytes)
 * 8 Fetched  count int,
 *            each: the part that it answers, as in 5; error short, high watermark long, log start long, diverging epoch int,
 *                  its end long, records base long, length int                                                (86 bytes)
 *            then the records of each
 * 9 Fetched  the session is not known
 * 10 Fetch   count int, the synced offset long of each part, then a fetch of kind 5 or 7; only if some part is not synced to its end
 * </pre>
 *
 * <p>A follower begins a session with a fetch of kind 5, followed by the session long and the high watermark long of
 * each part. It continues with kind 7.
 *
 * <p>Kinds 1 and 4 were older fetches, and 2 and 6 older responses; do not reuse them. All fixed-size fields come first, so
 * that records can be sent without a copy ({@link #encodeHead}). A diverging epoch of -1 with a negative end means no
 * divergence. The bits of that end are then inverted: the lowest is {@link FetchAnswer#hasAllDeletions}, and the others are
 * {@link FetchAnswer#ageMs} in whole minutes.
 */
public final class ReplicaCodec {

    private static final byte FETCH = 5;
    private static final byte RELEASE = 3;
    private static final byte INCREMENTAL_FETCH = 7;
    private static final byte IN_SESSION = 8;
    private static final byte UNKNOWN_SESSION = 9;
    private static final byte FETCH_UNSYNCED = 10;

    private static final int FETCH_BYTES = 25;
    private static final int PART_BYTES = 44;
    private static final int RESULT_BYTES = 42;
    private static final int NUMBER_BYTES = 12;

    private static final long MINUTE_MS = 60_000;

    private ReplicaCodec() {}

    /** Returns the size of the encoded message. */
    public static int sizeBytes(ReplicaMessage message) {
        int bytes = headBytes(message);
        if (message instanceof ReplicaMessage.Fetched fetched) {
            for (ReplicaMessage.Result result : fetched.results()) {
                bytes += result.sizeBytes();
            }
        }
        return bytes;
    }

    /** Returns the number of bytes that {@link #encodeHead} writes. */
    public static int headBytes(ReplicaMessage message) {
        return switch (message) {
            case ReplicaMessage.Fetch it ->
                FETCH_BYTES + it.parts().size() * PART_BYTES + sessionBytes(it) + unsyncedBytes(it);
            case ReplicaMessage.Fetched it ->
                switch (it.outcome()) {
                    case IN_SESSION -> 5 + it.results().size() * (PART_BYTES + RESULT_BYTES);
                    case UNKNOWN, NONE -> 1;
                };
            case ReplicaMessage.Release it -> 5;
        };
    }

    private static int unsyncedBytes(ReplicaMessage.Fetch fetch) {
        for (ReplicaMessage.Part part : fetch.parts()) {
            if (part.position().syncedOffset() != part.position().fetchOffset()) {
                return 5 + fetch.parts().size() * Long.BYTES;
            }
        }
        return 0;
    }

    private static int sessionBytes(ReplicaMessage.Fetch fetch) {
        FetchNumber number = fetch.number();
        return fetch.parts().size() * Long.BYTES + (number.number() == 0 ? Long.BYTES : NUMBER_BYTES);
    }

    /** Encodes a message into a new buffer that is ready to be read. */
    public static ByteBuffer encode(ReplicaMessage message) {
        ByteBuffer bytes = ByteBuffer.allocate(sizeBytes(message));
        encode(message, bytes);
        return bytes.flip();
    }

    /** Encodes a message at the buffer's position. The buffer must have {@link #sizeBytes} remaining. */
    public static void encode(ReplicaMessage message, ByteBuffer bytes) {
        encodeHead(message, bytes);
        if (message instanceof ReplicaMessage.Fetched fetched) {
            fetched.results().forEach(result -> result.buffers().forEach(it -> bytes.put(it.duplicate())));
        }
    }

    /**
     * Encodes everything but the records, which the caller must append in the order of the results. The buffer must
     * have {@link #headBytes} remaining.
     */
    public static void encodeHead(ReplicaMessage message, ByteBuffer bytes) {
        switch (message) {
            case ReplicaMessage.Fetch it -> putFetch(bytes, it);
            case ReplicaMessage.Fetched it -> {
                switch (it.outcome()) {
                    case IN_SESSION -> {
                        bytes.put(IN_SESSION).putInt(it.results().size());
                        for (int i = 0; i < it.results().size(); i++) {
                            put(bytes, it.parts().get(i));
                            put(bytes, it.results().get(i));
                        }
                    }
                    case UNKNOWN, NONE -> bytes.put(UNKNOWN_SESSION);
                }
            }
            case ReplicaMessage.Release it -> bytes.put(RELEASE).putInt(it.followerId());
        }
    }

    private static void putFetch(ByteBuffer bytes, ReplicaMessage.Fetch it) {
        if (unsyncedBytes(it) > 0) {
            bytes.put(FETCH_UNSYNCED).putInt(it.parts().size());
            it.parts().forEach(part -> bytes.putLong(part.position().syncedOffset()));
        }
        FetchNumber number = it.number();
        boolean isIncremental = number.number() > 0;
        bytes.put(isIncremental ? INCREMENTAL_FETCH : FETCH)
                .putInt(it.followerId())
                .putLong(it.brokerEpoch())
                .putInt(it.maxWaitMs())
                .putInt(it.maxBytes());
        if (isIncremental) {
            bytes.putLong(number.session())
                    .putInt(number.number())
                    .putInt(it.parts().size());
            for (ReplicaMessage.Part part : it.parts()) {
                put(bytes, part);
                bytes.putLong(part.highWatermark());
            }
        } else {
            bytes.putInt(it.parts().size());
            it.parts().forEach(part -> put(bytes, part));
            bytes.putLong(number.session());
            it.parts().forEach(part -> bytes.putLong(part.highWatermark()));
        }
    }

    private static void put(ByteBuffer bytes, ReplicaMessage.Part part) {
        bytes.putLong(part.topicId().getMostSignificantBits())
                .putLong(part.topicId().getLeastSignificantBits())
                .putInt(part.partition())
                .putInt(part.position().leaderEpoch())
                .putLong(part.position().fetchOffset())
                .putInt(part.position().lastFetchedEpoch())
                .putLong(part.position().logStartOffset());
    }

    private static void put(ByteBuffer bytes, ReplicaMessage.Result result) {
        FetchAnswer answer = result.answer();
        long notes = (answer.ageMs() / MINUTE_MS) << 1 | (answer.hasAllDeletions() ? 1 : 0);
        EpochEnd diverging =
                answer.diverging() == null ? new EpochEnd(EpochEnd.UNDEFINED_EPOCH, ~notes) : answer.diverging();
        bytes.putShort(answer.error().code())
                .putLong(answer.highWatermark())
                .putLong(answer.logStartOffset())
                .putInt(diverging.epoch())
                .putLong(diverging.endOffset())
                .putLong(answer.recordsBaseOffset())
                .putInt(result.sizeBytes());
    }

    /**
     * Decodes one message, from position to limit. Records are slices of {@code bytes}.
     *
     * @throws IllegalArgumentException if the message is malformed; counts are checked before anything is allocated
     */
    public static ReplicaMessage decode(ByteBuffer bytes) {
        try {
            byte kind = bytes.get();
            return switch (kind) {
                case FETCH, INCREMENTAL_FETCH -> fetch(bytes, kind == INCREMENTAL_FETCH);
                case FETCH_UNSYNCED -> unsyncedFetch(bytes);
                case IN_SESSION -> fetched(bytes);
                case UNKNOWN_SESSION -> new ReplicaMessage.Fetched(CopySession.Outcome.UNKNOWN, List.of(), List.of());
                case RELEASE -> new ReplicaMessage.Release(bytes.getInt());
                default -> throw new IllegalArgumentException("a replica message of kind " + kind + " is not known");
            };
        } catch (java.nio.BufferUnderflowException e) {
            throw new IllegalArgumentException("the replica message is truncated", e);
        }
    }

    private static ReplicaMessage.Fetch unsyncedFetch(ByteBuffer bytes) {
        long[] synced = new long[count(bytes, Long.BYTES)];
        Arrays.setAll(synced, i -> bytes.getLong());
        byte kind = bytes.get();
        if (kind != FETCH && kind != INCREMENTAL_FETCH) {
            throw new IllegalArgumentException("synced offsets precede a replica message of kind " + kind);
        }
        ReplicaMessage.Fetch fetch = fetch(bytes, kind == INCREMENTAL_FETCH);
        if (fetch.parts().size() != synced.length) {
            throw new IllegalArgumentException("the fetch has " + synced.length + " synced offsets for "
                    + fetch.parts().size() + " parts");
        }
        List<ReplicaMessage.Part> parts = new ArrayList<>(synced.length);
        for (ReplicaMessage.Part part : fetch.parts()) {
            FetchPosition at = part.position();
            FetchPosition position = new FetchPosition(
                    at.leaderEpoch(),
                    at.fetchOffset(),
                    at.lastFetchedEpoch(),
                    at.logStartOffset(),
                    Math.min(synced[parts.size()], at.fetchOffset()));
            parts.add(new ReplicaMessage.Part(part.topicId(), part.partition(), position, part.highWatermark()));
        }
        return new ReplicaMessage.Fetch(
                fetch.followerId(), fetch.brokerEpoch(), fetch.maxWaitMs(), fetch.maxBytes(), fetch.number(), parts);
    }

    private static ReplicaMessage.Fetch fetch(ByteBuffer bytes, boolean isIncremental) {
        int follower = bytes.getInt();
        long brokerEpoch = bytes.getLong();
        int maxWaitMs = bytes.getInt();
        int maxBytes = bytes.getInt();
        FetchNumber number = isIncremental ? new FetchNumber(bytes.getLong(), bytes.getInt()) : null;
        int count = count(bytes, isIncremental ? PART_BYTES + Long.BYTES : PART_BYTES);
        ByteBuffer behind = bytes.slice(
                bytes.position() + (isIncremental ? 0 : count * PART_BYTES),
                isIncremental ? 0 : bytes.remaining() - count * PART_BYTES);
        if (number == null) {
            number = new FetchNumber(behind.getLong(), 0);
        }
        List<ReplicaMessage.Part> parts = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            Uuid topicId = new Uuid(bytes.getLong(), bytes.getLong());
            int partition = bytes.getInt();
            FetchPosition position = position(bytes);
            long highWatermark = isIncremental ? bytes.getLong() : behind.getLong();
            parts.add(new ReplicaMessage.Part(topicId, partition, position, highWatermark));
        }
        bytes.position(bytes.position() + behind.position());
        return new ReplicaMessage.Fetch(follower, brokerEpoch, maxWaitMs, maxBytes, number, parts);
    }

    private static ReplicaMessage.Fetched fetched(ByteBuffer bytes) {
        int bytesEach = PART_BYTES + RESULT_BYTES;
        int count = count(bytes, bytesEach);
        ByteBuffer records = bytes.slice(bytes.position() + count * bytesEach, bytes.remaining() - count * bytesEach);
        List<ReplicaMessage.Part> parts = new ArrayList<>(count);
        List<ReplicaMessage.Result> results = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            Uuid topicId = new Uuid(bytes.getLong(), bytes.getLong());
            parts.add(new ReplicaMessage.Part(topicId, bytes.getInt(), position(bytes), -1));
            results.add(result(bytes, records));
        }
        bytes.position(bytes.position() + records.position());
        return new ReplicaMessage.Fetched(CopySession.Outcome.IN_SESSION, parts, results);
    }

    private static int count(ByteBuffer bytes, int bytesEach) {
        int count = bytes.getInt();
        if (count < 0 || count > bytes.remaining() / bytesEach) {
            throw new IllegalArgumentException(
                    "the replica message says " + count + " items and has " + bytes.remaining() + " bytes");
        }
        return count;
    }

    private static FetchPosition position(ByteBuffer bytes) {
        return new FetchPosition(bytes.getInt(), bytes.getLong(), bytes.getInt(), bytes.getLong());
    }

    private static ReplicaMessage.Result result(ByteBuffer bytes, ByteBuffer allRecords) {
        Errors error = Errors.forCode(bytes.getShort());
        long highWatermark = bytes.getLong();
        long logStartOffset = bytes.getLong();
        EpochEnd diverging = new EpochEnd(bytes.getInt(), bytes.getLong());
        long baseOffset = bytes.getLong();
        int length = bytes.getInt();
        if (length < 0 || length > allRecords.remaining()) {
            throw new IllegalArgumentException("the replica message says " + length + " bytes of records and has "
                    + allRecords.remaining() + " left");
        }
        ByteBuffer records = allRecords.slice(allRecords.position(), length);
        allRecords.position(allRecords.position() + length);
        boolean diverges = diverging.isDefined() || diverging.endOffset() >= 0;
        long notes = diverges ? 0 : ~diverging.endOffset();
        return new ReplicaMessage.Result(
                new FetchAnswer(
                        error,
                        highWatermark,
                        logStartOffset,
                        diverges ? diverging : null,
                        baseOffset,
                        (notes & 1) != 0,
                        (notes >> 1) * MINUTE_MS),
                records);
    }
}
