// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.share;

import io.tailrace.gateway.chunk.Credit;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.session.ShareAnswer;
import io.tailrace.gateway.wire.SharedRecords;
import io.tailrace.protocol.ShareProtocol;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches records from one node for a {@link ShareSubscription}, and sends the client's acknowledgements there. Each fetch opens a new share
 * session, which keeps the locks. Acknowledgements go in separate requests, one at a time.
 */
final class ShareLine {

    private static final Logger LOG = LoggerFactory.getLogger(ShareLine.class);

    private static final short VERSION = 2;
    private static final byte RECORD_LIMIT = 1;
    private static final int CLOSING = -1;
    private static final int WAIT_MS = 1_000;
    private static final int PROBE_WAIT_MS = 20;
    private static final int MAX_RECORDS = 500;
    private static final int MAX_BYTES = 1 << 20;
    private static final Credit.Grant NOTHING = new Credit.Grant(0, 0);

    private record Said(int partition, List<Long> offsets, ShareAnswer as, Promise<Void> confirmed) {}

    private final ShareSubscription member;
    private final int node;

    private Set<Integer> partitions = Set.of();
    private Uuid topic = Uuid.ZERO_UUID;
    private List<Said> said = new ArrayList<>();

    /**
     * Acknowledgements to retry. One expired lock makes the leader reject all acknowledgements of its partition, so a rejected group is
     * split in halves until that one is isolated.
     */
    private final Deque<List<Said>> refused = new ArrayDeque<>();

    private Fetched undelivered = Fetched.NONE;

    /** The share session epoch to use in the next acknowledgement request; 0 if no session is open. */
    private int epoch;

    private boolean isFetching;
    private boolean isAnswering;
    private boolean hadRecords;
    private boolean isClosed;

    ShareLine(ShareSubscription member, int node) {
        this.member = member;
        this.node = node;
    }

    int node() {
        return node;
    }

    void assign(Uuid topicId, Set<Integer> some) {
        topic = topicId;
        partitions = some;
    }

    boolean hasPartitions() {
        return !partitions.isEmpty();
    }

    /** Returns true if the last fetch had records, so that the next one probably has some too. */
    boolean isBusy() {
        return hadRecords && hasPartitions();
    }

    void turn() {
        if (isClosed || isAnswering) {
            return;
        }
        boolean hasAnswers = !said.isEmpty() || !refused.isEmpty();
        if (hasAnswers && epoch > 0) {
            acknowledge(epoch);
        } else if (!isFetching && hasAnswers) {
            fetch(NOTHING, 0); // An empty fetch opens the share session that acknowledgements need
        } else if (!isFetching && !undelivered.partitions().isEmpty() && member.canReceive()) {
            Future<Fetched> next = Future.succeededFuture(undelivered);
            undelivered = Fetched.NONE;
            deliverPiece(next, member.credit().reserve(MAX_RECORDS, MAX_BYTES, 1));
        } else if (!isFetching && !partitions.isEmpty() && member.canReceive()) {
            // A line without records waits with little credit, so that the others can go on.
            boolean isProbe = !hadRecords && member.hasBusyLine();
            fetch(
                    member.credit().reserve(isProbe ? 1 : MAX_RECORDS, MAX_BYTES, member.lineCount()),
                    isProbe ? PROBE_WAIT_MS : WAIT_MS);
        }
    }

    private void fetch(Credit.Grant grant, int waitMs) {
        FetchTopic asked = new FetchTopic().setTopicId(topic);
        partitions.forEach(partition -> asked.partitions().add(new FetchPartition().setPartitionIndex(partition)));
        ShareFetchRequestData request = new ShareFetchRequestData()
                .setGroupId(member.params().group())
                .setMemberId(member.memberId())
                .setShareSessionEpoch(0)
                .setMaxWaitMs(waitMs)
                .setMinBytes(1)
                .setMaxBytes(grant.bytes())
                .setMaxRecords(grant.records())
                .setBatchSize(grant.records())
                .setShareAcquireMode(RECORD_LIMIT);
        request.topics().add(asked);
        ShareProtocol.preferEarliest(request);
        epoch = 1;
        Future<ShareFetchResponseData> answer = member.apis()
                .askNode(node, member.params().visitor(), VERSION, request)
                .map(ShareFetchResponseData.class::cast);
        deliverPiece(answer.map(Fetched::of), grant);
    }

    private void deliverPiece(Future<Fetched> fetched, Credit.Grant grant) {
        isFetching = true;
        fetched.compose(all -> RegistryLag.retrying(
                        () -> member.vertx().executeBlocking(() -> unpack(all, grant.records(), member.params()))))
                .onComplete(done -> {
                    isFetching = false;
                    Unpacked got = done.succeeded() ? done.result() : Unpacked.FAILED;
                    member.credit().settle(grant, got.count(), got.bytes());
                    if (isClosed) {
                        return;
                    }
                    hadRecords = grant.equals(NOTHING) ? hadRecords : got.count() > 0;
                    if (got.error() == Errors.NONE) {
                        deliver(got);
                        member.passTurn(this);
                    } else if (got.error().exception() instanceof RetriableException) {
                        member.spreadLater();
                    } else {
                        member.refuse(got.error(), got.error().message());
                    }
                });
    }

    /**
     * The locked records of a fetch that the client has not got yet.
     *
     * @param error NONE on success
     */
    private record Fetched(Errors error, int lockMs, List<PartitionData> partitions) {

        static final Fetched NONE = new Fetched(Errors.NONE, 0, List.of());

        static Fetched of(ShareFetchResponseData answer) {
            Errors error = Errors.forCode(answer.errorCode());
            List<PartitionData> partitions = new ArrayList<>();
            for (var topic : answer.responses()) {
                for (PartitionData data : topic.partitions()) {
                    if (data.errorCode() != Errors.NONE.code()) {
                        error = Errors.forCode(data.errorCode());
                    } else if (data.records() instanceof MemoryRecords records && records.sizeInBytes() > 0) {
                        partitions.add(data);
                    }
                }
            }
            // An error in one partition does not hold back the records of the others.
            return new Fetched(
                    partitions.isEmpty() ? error : Errors.NONE, answer.acquisitionLockTimeoutMs(), partitions);
        }
    }

    /** The next records of a fetch, encoded for the client. */
    private record Unpacked(List<SharedRecords> parts, Fetched rest) {

        static final Unpacked FAILED = new Unpacked(List.of(), new Fetched(Errors.NETWORK_EXCEPTION, 0, List.of()));

        Errors error() {
            return rest.error();
        }

        int count() {
            return parts.stream().mapToInt(SharedRecords::count).sum();
        }

        long bytes() {
            return parts.stream().mapToLong(SharedRecords::bytes).sum();
        }
    }

    private static Unpacked unpack(Fetched fetched, int maxRecords, ShareSubscription.Params params) {
        List<SharedRecords> parts = new ArrayList<>();
        List<PartitionData> rest = new ArrayList<>();
        int room = maxRecords;
        long size = 0;
        for (PartitionData data : fetched.partitions()) {
            if (room <= 0 || size >= SharedRecords.PIECE_BYTES) {
                rest.add(data);
                continue;
            }
            SharedRecords part = SharedRecords.of(
                    data.partitionIndex(),
                    (MemoryRecords) data.records(),
                    data.acquiredRecords(),
                    room,
                    params.schemas());
            parts.add(part);
            room -= part.count();
            size += part.json().length();
            if (!part.rest().isEmpty()) {
                rest.add(new PartitionData()
                        .setPartitionIndex(data.partitionIndex())
                        .setRecords(data.records())
                        .setAcquiredRecords(part.rest()));
            }
        }
        return new Unpacked(parts, new Fetched(fetched.error(), fetched.lockMs(), rest));
    }

    private void deliver(Unpacked got) {
        if (!got.rest().partitions().isEmpty()) {
            undelivered = got.rest();
        }
        for (SharedRecords part : got.parts()) {
            member.lockedAt(part.partition(), this);
            if (!part.gaps().isEmpty()) {
                said.add(new Said(part.partition(), part.gaps(), ShareAnswer.GAP, Promise.promise()));
            }
            if (!part.tooLarge().isEmpty()) {
                // The jobs stay in the group, because a member with Kafka's protocol can read them.
                LOG.warn(
                        "group={} releases the offsets {} of {}-{}: the records are too large for pages with this heap (TAILRACE_HEAP)",
                        member.params().group(),
                        part.tooLarge(),
                        member.params().topicName(),
                        part.partition());
                said.add(new Said(part.partition(), part.tooLarge(), ShareAnswer.RELEASE, Promise.promise()));
            }
            if (part.count() > 0) {
                member.outlet().deliver(part.partition(), got.rest().lockMs(), part.json(), part.bytes());
            }
        }
    }

    Future<Void> answer(int partition, List<Long> offsets, ShareAnswer as) {
        Promise<Void> confirmed = Promise.promise();
        said.add(new Said(partition, offsets, as, confirmed));
        turn();
        return confirmed.future();
    }

    private void acknowledge(int withEpoch) {
        List<Said> now = refused.isEmpty() ? takeSaid() : refused.remove();
        isAnswering = true;
        ask(withEpoch, now).onComplete(done -> {
            isAnswering = false;
            Errors error = done.succeeded() ? Errors.forCode(done.result().errorCode()) : Errors.NETWORK_EXCEPTION;
            if (error == Errors.NONE) {
                epoch = withEpoch + 1;
                now.stream()
                        .collect(Collectors.groupingBy(Said::partition))
                        .forEach((partition, some) -> complete(some, error(done.result(), partition)));
            } else {
                epoch = 0;
                now.forEach(each -> tell(each, error));
            }
            turn();
        });
    }

    private List<Said> takeSaid() {
        List<Said> all = said;
        said = new ArrayList<>();
        return all;
    }

    private void complete(List<Said> ofPartition, Errors error) {
        int count = ofPartition.size();
        if (error == Errors.INVALID_RECORD_STATE && count > 1 && !isClosed) {
            refused.addFirst(ofPartition.subList(count / 2, count));
            refused.addFirst(ofPartition.subList(0, count / 2));
        } else {
            ofPartition.forEach(each -> tell(each, error));
        }
    }

    private static void tell(Said said, Errors error) {
        if (error == Errors.NONE) {
            said.confirmed().complete();
        } else {
            said.confirmed().fail(error.exception());
        }
    }

    private static Errors error(ShareAcknowledgeResponseData answer, int partition) {
        return answer.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(it -> it.partitionIndex() == partition)
                .map(it -> Errors.forCode(it.errorCode()))
                .findFirst()
                .orElse(Errors.NONE);
    }

    private Future<ShareAcknowledgeResponseData> ask(int withEpoch, List<Said> all) {
        AcknowledgeTopic about = new AcknowledgeTopic().setTopicId(topic);
        for (Said each : all) {
            AcknowledgePartition partition = about.partitions().stream()
                    .filter(it -> it.partitionIndex() == each.partition())
                    .findFirst()
                    .orElseGet(() -> {
                        AcknowledgePartition first = new AcknowledgePartition().setPartitionIndex(each.partition());
                        about.partitions().add(first);
                        return first;
                    });
            List<AcknowledgementBatch> ranges = partition.acknowledgementBatches();
            List<Byte> type = List.of(each.as().code());
            for (long offset : each.offsets()) {
                if (ranges.isEmpty()
                        || ranges.getLast().lastOffset() + 1 != offset
                        || !ranges.getLast().acknowledgeTypes().equals(type)) {
                    ranges.add(new AcknowledgementBatch().setFirstOffset(offset).setAcknowledgeTypes(type));
                }
                ranges.getLast().setLastOffset(offset);
            }
        }
        ShareAcknowledgeRequestData request = new ShareAcknowledgeRequestData()
                .setGroupId(member.params().group())
                .setMemberId(member.memberId())
                .setShareSessionEpoch(withEpoch)
                .setIsRenewAck(all.stream().anyMatch(each -> each.as() == ShareAnswer.RENEW));
        if (!all.isEmpty()) {
            request.topics().add(about);
        }
        return member.apis()
                .askNode(node, member.params().visitor(), VERSION, request)
                .map(ShareAcknowledgeResponseData.class::cast);
    }

    /**
     * Sends the queued acknowledgements and closes the share session. The node then releases the records that are still
     * locked, so that other members get them.
     */
    void close() {
        isClosed = true;
        if (epoch > 0) {
            refused.add(takeSaid());
            List<Said> last = refused.stream().flatMap(List::stream).toList();
            refused.clear();
            ask(CLOSING, last)
                    .onComplete(done -> last.forEach(each -> tell(
                            each,
                            done.succeeded() ? error(done.result(), each.partition()) : Errors.NETWORK_EXCEPTION)));
        }
    }
}
