// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import static io.tailrace.broker.simulation.StreamWriter.append;
import static io.tailrace.broker.simulation.StreamWriter.create;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamRequest;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/**
 * One node leads every partition, and then loses the other nodes. Its successor changes streams and transactions. The node
 * gets requests that its old state would answer wrongly, and all clients must find the successor.
 */
final class ReplacedLeader {

    private static final long POLL_INTERVAL_MS = 500;
    private static final String TRANSACTIONAL_ID = "rightful";
    private static final TopicPartition PARTITION = new TopicPartition(Plan.BULK, 0);

    private final SimCluster cluster;
    private final Workload workload;
    private final Operator operator;
    private final Client client;
    private final Host old;
    private final List<Host> others;
    private final List<Runnable> repairs = new ArrayList<>();
    private InitProducerIdResponseData producer;

    ReplacedLeader(SimCluster cluster, Workload workload, Operator operator) {
        this.cluster = cluster;
        this.workload = workload;
        this.operator = operator;
        this.client = new Client(cluster);
        this.old = client.anyHost();
        this.others = cluster.hosts().stream().filter(it -> !it.equals(old)).toList();
    }

    /** Completes when all clients have succeeded without the node, and its links are repaired. */
    Future<?> run() {
        return createTransactionLog()
                .compose(created -> leadAll())
                .compose(leads -> serveWithoutWitnesses())
                .compose(served -> initProducer())
                .compose(begun -> inOrder(
                        old,
                        create("recreated"),
                        append("recreated", 0),
                        create("deleted"),
                        StreamRequest.head(Plan.STREAMS, "created"),
                        create("continued"),
                        append("continued", 0)))
                .compose(cached -> replace())
                .compose(replaced -> initProducer())
                .compose(begun -> inOrder(
                        others.getFirst(),
                        delete("recreated"),
                        create("recreated"),
                        delete("deleted"),
                        create("created"),
                        append("continued", 1)))
                .compose(last -> Future.all(List.of(
                        requireNoReply(append("recreated", 0)),
                        requireNoReply(create("deleted")),
                        requireNoReply(delete("created")),
                        requireNoReply(append("continued", 2)),
                        requireNoReply(delete("continued").withCondition(last.offset())),
                        produce(11),
                        produce(12),
                        endTransaction(),
                        fetchShared())))
                .compose(refused -> untilAllSucceed())
                .onSuccess(served -> repairs.forEach(Runnable::run));
    }

    private Future<Errors> createTransactionLog() {
        FindCoordinatorRequestData request = new FindCoordinatorRequestData()
                .setKeyType(CoordinatorType.TRANSACTION.id())
                .setKey(TRANSACTIONAL_ID);
        return client.retry(Integer.MAX_VALUE, () -> client.<FindCoordinatorResponseData>sendToAnyNode(request, 3)
                .map(response -> Errors.forCode(response.errorCode())));
    }

    private Future<Void> leadAll() {
        List<Integer> replicas =
                List.of(old.id(), others.getFirst().id(), others.getLast().id());
        return client.repeat(() -> ledByOld() < cluster.partitions().size(), () -> {
            cluster.partitions().forEach(partition -> operator.reassign(partition, replicas));
            operator.electPreferredLeaders();
            return cluster.scheduler.sleep(POLL_INTERVAL_MS);
        });
    }

    private long ledByOld() {
        return cluster.partitions().stream()
                .filter(it -> cluster.imageOf(it).leader() == old.id())
                .count();
    }

    private Future<Void> serveWithoutWitnesses() {
        long before = cluster.countOf(BusBridge.TO_WITNESSES);
        return untilAllSucceed()
                .onSuccess(served -> cluster.oracle.require(
                        cluster.countOf(BusBridge.TO_WITNESSES) == before,
                        () -> "NEEDLESS_CONFIRMATION: a node with a lease has asked a witness"));
    }

    private Future<Void> replace() {
        cluster.scheduler.log("FAULT: node " + old.id() + " is cut off");
        for (Host other : others) {
            repairs.add(cluster.network.cut(old.id(), other.id()));
            repairs.add(cluster.network.cut(other.id(), old.id()));
        }
        return client.repeat(() -> ledByOld() > 0, Future::succeededFuture);
    }

    private Future<Void> untilAllSucceed() {
        long sinceMs = cluster.scheduler.nowMs();
        return client.repeat(() -> !workload.failingSince(sinceMs).isEmpty(), Future::succeededFuture);
    }

    private static StreamRequest delete(String name) {
        return StreamRequest.delete(Plan.STREAMS, name);
    }

    private static Future<StreamReply> inOrder(Host host, StreamRequest... requests) {
        Future<StreamReply> last = Future.succeededFuture();
        for (StreamRequest request : requests) {
            last = last.compose(before -> StreamWriter.ask(host, request));
        }
        return last;
    }

    private Future<?> requireNoReply(StreamRequest request) {
        return StreamWriter.ask(old, request)
                .onSuccess(reply -> cluster.scheduler.violation("STALE_STREAM: " + request.operation() + " of "
                        + request.name() + " returns " + reply.status()))
                .otherwiseEmpty();
    }

    /** Asks the coordinator that the newest metadata names. */
    private Future<Errors> initProducer() {
        InitProducerIdRequestData request = new InitProducerIdRequestData()
                .setTransactionalId(TRANSACTIONAL_ID)
                .setTransactionTimeoutMs(60_000);
        TopicPartition home = new TopicPartition(
                Topic.TRANSACTION_STATE_TOPIC_NAME,
                GroupCoordinators.partitionOf(TRANSACTIONAL_ID, Plan.COORDINATOR_PARTITIONS));
        return client.retry(Integer.MAX_VALUE, () -> client.<InitProducerIdResponseData>send(
                                cluster.imageOf(home).leader(), request, 4)
                        .map(response -> {
                            producer = response;
                            return Errors.forCode(response.errorCode());
                        }))
                .expecting(error -> error == Errors.NONE);
    }

    private Future<?> produce(int version) {
        MemoryRecords batch = MemoryRecords.withTransactionalRecords(
                Compression.NONE,
                producer.producerId(),
                producer.producerEpoch(),
                0,
                new SimpleRecord(cluster.scheduler.wallClockMs(), new byte[1]));
        return client.<ProduceResponseData>send(
                        old.id(),
                        Client.produceRequest(PARTITION, batch, -1).setTransactionalId(TRANSACTIONAL_ID),
                        version)
                .onSuccess(response ->
                        requireMove("Produce " + version, Client.only(response).errorCode(), Client::leavesLeader));
    }

    private Future<?> endTransaction() {
        EndTxnRequestData request = new EndTxnRequestData()
                .setTransactionalId(TRANSACTIONAL_ID)
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch());
        return client.<EndTxnResponseData>send(old.id(), request, 4)
                .onSuccess(response -> requireMove("EndTxn", response.errorCode(), Client::leavesCoordinator));
    }

    private Future<?> fetchShared() {
        Uuid topicId = cluster.image().topic(Plan.EVENTS).orElseThrow().id();
        return client.<ShareFetchResponseData>send(
                        old.id(), ShareMember.fetchRequest(topicId, new TopicPartition(Plan.EVENTS, 0), "late"), 1)
                .onSuccess(response ->
                        requireMove("ShareFetch", (short) ShareMember.errorOf(response), Client::leavesLeader));
    }

    private void requireMove(String request, short errorCode, IntPredicate moves) {
        Errors error = Errors.forCode(errorCode);
        String rule = TransactionalProducer.FENCINGS.contains(error) ? "FALSE_FENCING" : "CLIENT_STAYS";
        cluster.oracle.require(
                moves.test(errorCode), () -> rule + ": " + request + " gets " + error + " from the replaced node");
    }
}
