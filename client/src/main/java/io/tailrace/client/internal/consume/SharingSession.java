// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.internal.net.Brokers;
import io.tailrace.client.internal.net.Connections.Use;
import io.tailrace.client.internal.records.PackedRecords;
import io.tailrace.client.internal.records.RawRecord;
import io.tailrace.client.internal.records.RawRecords;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The share session of a member with one broker: it fetches records and sends their acknowledgements. Only one request
 * is in flight, because each carries the next session epoch. It runs only on the client's context.
 */
public final class SharingSession {

    static final byte GAP = 0;
    public static final byte ACCEPT = 1;
    public static final byte RELEASE = 2;
    public static final byte REJECT = 3;
    public static final byte RENEW = 4;

    private static final int VERSION = 2;
    private static final int FINAL_EPOCH = -1;
    private static final byte RECORD_LIMIT = 1;
    private static final int WAIT_MS = 500;

    /**
     * The maximum wait of a fetch while the application holds records. It is short, because acknowledgements cannot be
     * sent while a fetch is in flight.
     */
    private static final int SHORT_WAIT_MS = 50;

    private static final int MAX_RECORDS = 100;
    private static final int MAX_BYTES = 1 << 20;

    /** A record that the broker has locked for this member. */
    public final class Acquired {

        private final TopicPartition partition;
        private final Uuid topic;
        private final RawRecord record;
        private final int deliveries;
        private final int connection;
        private boolean isAcknowledged;

        private Acquired(TopicPartition partition, Uuid topic, RawRecord record, int deliveries) {
            this.partition = partition;
            this.topic = topic;
            this.record = record;
            this.deliveries = deliveries;
            this.connection = connections;
        }

        public RawRecord record() {
            return record;
        }

        public int deliveries() {
            return deliveries;
        }

        /** Notes that the application will not get this record. The end of the session releases it. */
        public void abandon() {
            if (!isAcknowledged && connection == connections) {
                isAcknowledged = true;
                open--;
            }
        }

        public void acknowledge(byte type, Promise<Void> confirmed) {
            if (isAcknowledged || connection != connections) {
                confirmed.fail(new InvalidRecordStateException(
                        isAcknowledged
                                ? "the record is already accepted, released or rejected"
                                : "the lock was lost with the connection; the record is delivered again"));
                return;
            }
            if (type != RENEW) {
                isAcknowledged = true;
                open--;
            }
            acknowledgements.add(new Acknowledgement(partition, topic, record.offset(), type, confirmed));
            scheduleNext();
        }
    }

    private record Acknowledgement(
            TopicPartition partition, Uuid topic, long offset, byte type, Promise<Void> confirmed) {}

    private final Vertx vertx;
    private final Brokers brokers;
    private final SharingMember member;
    private final int node;
    private final Use use = new Use("share", true);
    private final Map<TopicPartition, Uuid> inSession = new HashMap<>();
    private Map<TopicPartition, Uuid> wanted = Map.of();
    private List<Acknowledgement> acknowledgements = new ArrayList<>();

    /**
     * The number of connections lost so far, which identifies the current one. A record's lock ends with the connection
     * on which it was acquired.
     */
    private int connections;

    private int epoch;
    private int open;
    private boolean isInFlight;
    private boolean isScheduled;
    private boolean isClosed;

    SharingSession(Vertx vertx, Brokers brokers, SharingMember member, int node) {
        this.vertx = vertx;
        this.brokers = brokers;
        this.member = member;
        this.node = node;
    }

    /** Returns the number of records that the application has not accepted, released or rejected. */
    int open() {
        return open;
    }

    void want(Map<TopicPartition, Uuid> partitions) {
        wanted = partitions;
        scheduleNext();
    }

    /** Schedules the next request in a later task, so that consecutive acknowledgements share it. */
    void scheduleNext() {
        if (!isScheduled && !isClosed) {
            isScheduled = true;
            vertx.getOrCreateContext().runOnContext(go -> {
                isScheduled = false;
                sendNext();
            });
        }
    }

    private void sendNext() {
        if (isInFlight || isClosed) {
            return;
        }
        if (!acknowledgements.isEmpty()) {
            acknowledge(epoch);
        } else if (member.wantsRecords() && !(wanted.isEmpty() && inSession.isEmpty())) {
            fetch();
        }
    }

    // Acknowledgements

    private Future<Void> acknowledge(int withEpoch) {
        List<Acknowledgement> now = acknowledgements;
        acknowledgements = new ArrayList<>();
        isInFlight = true;
        return brokers.node(node, use)
                .compose(connection -> connection.<ShareAcknowledgeResponseData>ask(request(withEpoch, now), VERSION))
                .onComplete(done -> {
                    isInFlight = false;
                    if (done.succeeded() && done.result().errorCode() == Errors.NONE.code()) {
                        epoch++;
                        response(now, done.result());
                        scheduleNext();
                    } else {
                        Throwable why = done.failed()
                                ? done.cause()
                                : Errors.forCode(done.result().errorCode())
                                        .exception(done.result().errorMessage());
                        now.forEach(each -> each.confirmed().fail(why));
                        lose(why);
                    }
                })
                .mapEmpty();
    }

    private ShareAcknowledgeRequestData request(int withEpoch, List<Acknowledgement> all) {
        ShareAcknowledgeRequestData request = new ShareAcknowledgeRequestData()
                .setGroupId(member.group())
                .setMemberId(member.id())
                .setShareSessionEpoch(withEpoch)
                .setIsRenewAck(all.stream().anyMatch(each -> each.type() == RENEW));
        Map<TopicIdPartition, List<Acknowledgement>> byPartition = new HashMap<>();
        all.forEach(each -> byPartition
                .computeIfAbsent(new TopicIdPartition(each.topic(), each.partition()), first -> new ArrayList<>())
                .add(each));
        byPartition.forEach((partition, mine) -> {
            AcknowledgePartition to = new AcknowledgePartition().setPartitionIndex(partition.partition());
            mine.sort(Comparator.comparingLong(Acknowledgement::offset));
            AcknowledgementBatch row = null;
            for (Acknowledgement each : mine) {
                if (row == null || row.lastOffset() + 1 != each.offset()) {
                    row = new AcknowledgementBatch()
                            .setFirstOffset(each.offset())
                            .setAcknowledgeTypes(new ArrayList<>());
                    to.acknowledgementBatches().add(row);
                }
                row.setLastOffset(each.offset()).acknowledgeTypes().add(each.type());
            }
            Uuid id = partition.topicId();
            AcknowledgeTopic topic = request.topics().find(id);
            if (topic == null) {
                topic = new AcknowledgeTopic().setTopicId(id);
                request.topics().add(topic);
            }
            topic.partitions().add(to);
        });
        return request;
    }

    private void response(List<Acknowledgement> all, ShareAcknowledgeResponseData response) {
        Set<TopicPartition> moved = new HashSet<>();
        for (Acknowledgement each : all) {
            Errors error = error(response, each);
            if (error == Errors.NONE) {
                each.confirmed().complete();
            } else {
                each.confirmed().fail(error.exception());
            }
            if (error == Errors.NOT_LEADER_OR_FOLLOWER) {
                moved.add(each.partition());
            }
        }
        if (!moved.isEmpty()) {
            member.moved(moved);
        }
    }

    private static Errors error(ShareAcknowledgeResponseData response, Acknowledgement acknowledgements) {
        var topic = response.responses().find(acknowledgements.topic());
        return topic == null
                ? Errors.NONE
                : topic.partitions().stream()
                        .filter(it -> it.partitionIndex()
                                == acknowledgements.partition().partition())
                        .map(it -> Errors.forCode(it.errorCode()))
                        .findFirst()
                        .orElse(Errors.NONE);
    }

    // Fetching

    private void fetch() {
        // A partition of a recreated topic is forgotten under the old id, and added under the new one.
        Set<TopicPartition> forgotten = new HashSet<>(inSession.keySet());
        forgotten.removeIf(partition -> Objects.equals(wanted.get(partition), inSession.get(partition)));
        ShareFetchRequestData request = new ShareFetchRequestData()
                .setGroupId(member.group())
                .setMemberId(member.id())
                .setShareSessionEpoch(epoch)
                .setMaxWaitMs(open > 0 ? SHORT_WAIT_MS : WAIT_MS)
                .setMinBytes(1)
                .setMaxBytes(MAX_BYTES)
                .setMaxRecords(MAX_RECORDS)
                .setBatchSize(MAX_RECORDS)
                .setShareAcquireMode(RECORD_LIMIT);
        wanted.forEach((partition, id) -> {
            if (!id.equals(inSession.get(partition))) {
                FetchTopic topic = request.topics().find(id);
                if (topic == null) {
                    topic = new FetchTopic().setTopicId(id);
                    request.topics().add(topic);
                }
                topic.partitions().add(new FetchPartition().setPartitionIndex(partition.partition()));
            }
        });
        if (epoch > 0) {
            forgotten.forEach(partition -> request.forgottenTopicsData()
                    .add(new ForgottenTopic()
                            .setTopicId(inSession.getOrDefault(partition, Uuid.ZERO_UUID))
                            .setPartitions(List.of(partition.partition()))));
        }
        inSession.keySet().removeAll(forgotten);
        inSession.putAll(wanted);
        isInFlight = true;
        brokers.node(node, use)
                .compose(connection -> connection.<ShareFetchResponseData>ask(request, VERSION))
                .onComplete(done -> {
                    isInFlight = false;
                    if (isClosed) {
                        return;
                    }
                    if (done.failed()) {
                        lose(done.cause());
                    } else if (done.result().errorCode() != Errors.NONE.code()) {
                        lose(Errors.forCode(done.result().errorCode())
                                .exception(done.result().errorMessage()));
                    } else {
                        epoch++;
                        take(done.result());
                        scheduleNext();
                    }
                });
    }

    private void take(ShareFetchResponseData response) {
        List<Acquired> got = new ArrayList<>();
        Set<TopicPartition> moved = new HashSet<>();
        Map.copyOf(inSession).forEach((partition, id) -> {
            var topic = response.responses().find(id);
            if (topic != null) {
                for (PartitionData data : topic.partitions()) {
                    if (data.partitionIndex() == partition.partition()) {
                        if (data.errorCode() != Errors.NONE.code()) {
                            moved.add(partition);
                        } else if (data.records() instanceof MemoryRecords bytes && bytes.sizeInBytes() > 0) {
                            unpack(partition, id, bytes, data.acquiredRecords(), got);
                        }
                    }
                }
            }
        });
        if (!moved.isEmpty()) {
            member.moved(moved);
        }
        if (!got.isEmpty()) {
            open += got.size();
            member.arrived(got);
        }
    }

    /**
     * Extracts the acquired records from the response's whole batches. An acquired offset without a record is
     * acknowledged as a gap.
     */
    private void unpack(
            TopicPartition partition,
            Uuid topic,
            MemoryRecords bytes,
            List<AcquiredRecords> acquired,
            List<Acquired> got) {
        Map<Long, RawRecord> found = new HashMap<>();
        long first = acquired.isEmpty() ? 0 : acquired.get(0).firstOffset();
        PackedRecords packed = new PackedRecords(partition, first, Long.MAX_VALUE, bytes, List.of());
        try {
            List<RawRecords> unpacked = new ArrayList<>();
            while (packed.hasMore()) {
                packed.unpack(Integer.MAX_VALUE, unpacked);
            }
            for (RawRecords some : unpacked) {
                some.all().forEach(record -> found.put(record.offset(), RawRecord.of(some.origin(), record)));
            }
        } finally {
            packed.close();
        }
        for (AcquiredRecords range : acquired) {
            for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                RawRecord record = found.get(offset);
                if (record == null) {
                    acknowledgements.add(new Acknowledgement(partition, topic, offset, GAP, Promise.promise()));
                } else {
                    got.add(new Acquired(partition, topic, record, range.deliveryCount()));
                }
            }
        }
    }

    // Closing

    /**
     * Resets the session after the broker has lost it or the connection has failed. The broker releases its records.
     */
    private void lose(Throwable why) {
        connections++;
        epoch = 0;
        open = 0;
        inSession.clear();
        List<Acknowledgement> left = acknowledgements;
        acknowledgements = new ArrayList<>();
        left.forEach(each -> each.confirmed().fail(why));
        // Closing the connection makes the broker release the locks at once.
        brokers.release(use);
        if (!isClosed) {
            member.lost(this, why);
        }
    }

    /** Sends the remaining acknowledgements and closes the session. The broker releases all other records. */
    Future<Void> close() {
        if (isClosed) {
            return Future.succeededFuture();
        }
        isClosed = true;
        connections++;
        open = 0;
        Future<Void> closed = epoch == 0 ? Future.succeededFuture() : acknowledge(FINAL_EPOCH);
        return closed.transform(any -> {
            brokers.release(use);
            return Future.succeededFuture();
        });
    }
}
