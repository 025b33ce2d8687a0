// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.bus.RecordWire;
import io.tailrace.cluster.access.Caller;
import io.tailrace.cluster.access.LoginKind;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ShareCall;
import io.tailrace.cluster.share.Lock;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Messages between gateways arrive unchanged. */
final class NodeCallTest {

    private static final PartitionKey PARTITION = new PartitionKey(Uuid.ONE_UUID, "t", 3);
    private static final ByteBuffer BYTES = ByteBuffer.wrap(new byte[] {9, 1, 2, -1, 9}, 1, 3);

    private static final List<NodeCall> CALLS = List.of(
            new NodeCall.ReadAt(PARTITION, 1L << 40, -1, 4096, 30_000, true, true),
            new NodeCall.Found(
                    Errors.NONE,
                    BYTES,
                    5,
                    9,
                    8,
                    1,
                    List.of(new Read.AbortedTransaction(7, 6)),
                    Optional.of(new Read.Divergence(2, 4)),
                    true),
            new NodeCall.Found(
                    Errors.OFFSET_OUT_OF_RANGE,
                    ByteBuffer.allocate(0),
                    -1,
                    -1,
                    -1,
                    -1,
                    List.of(),
                    Optional.empty(),
                    false),
            new NodeCall.Locate(PARTITION, -2, Optional.empty()),
            new NodeCall.Located(Errors.NONE, 1, 2, 3),
            new NodeCall.Write(PARTITION, BYTES, 1_000, Optional.of(new LeaderClaim(PARTITION, 7))),
            new NodeCall.Written(Errors.NOT_ENOUGH_REPLICAS, -1, "too few"),
            new NodeCall.Describe(),
            new NodeCall.Described(
                    List.of(new DescribePartitions.Directory("/d", Errors.KAFKA_STORAGE_ERROR, 10, 5)),
                    List.of(new DescribePartitions.Partition(
                            PARTITION,
                            "t",
                            "/d",
                            100,
                            1,
                            2,
                            3,
                            Optional.of(new DescribePartitions.Traffic(1, 2, 3, 4))))),
            new NodeCall.AskApi(
                    "User",
                    "mira",
                    "10.0.0.1",
                    (short) 16,
                    (short) 5,
                    BYTES,
                    List.of("staff"),
                    "checkout page",
                    "oauth",
                    "mira",
                    true),
            new NodeCall.Answered(BYTES),
            new NodeCall.ListLocks("shipping"),
            new NodeCall.Locks(List.of(new ShareCall.PartitionLock(
                    new TopicPartition("t", 3), new Lock(1L << 40, (1L << 40) + 5, "member", 2, 1_000, 31_000)))),
            new NodeCall.Failed("no"));

    private static <T> T sent(Record message, Class<T> as) {
        Buffer wire = Buffer.buffer();
        RecordWire.write(message.getClass(), message, wire);
        return RecordWire.read(as, wire, 0);
    }

    @Test
    void aForwardedRequestKeepsItsCaller() {
        for (LoginKind kind : LoginKind.values()) {
            Caller caller = new Caller("User", "mira", kind, List.of("staff"), "mira", true);
            NodeCall.AskApi call = NodeCall.AskApi.of(caller, "10.0.0.1", "page", (short) 16, (short) 5, BYTES);
            assertThat(sent(call, NodeCall.AskApi.class).caller()).isEqualTo(caller);
        }
    }

    @Test
    void aKindOfLoginOfALaterReleaseIsUnknown() {
        var call = new NodeCall.AskApi(
                "User", "mira", "10.0.0.1", (short) 16, (short) 5, BYTES, List.of("staff"), "page", "new", "", false);

        assertThat(sent(call, NodeCall.AskApi.class).caller())
                .isEqualTo(new Caller("User", "mira", LoginKind.UNKNOWN, List.of("staff"), "", false));
    }

    @Test
    void everyCallTravels() {
        for (NodeCall call : CALLS) {
            Buffer wire = Buffer.buffer();
            RecordWire.write(NodeCall.class, call, wire);
            assertThat(RecordWire.read(NodeCall.class, wire, 0)).isEqualTo(call);
        }
        assertThat(BYTES.remaining()).as("what was sent is left as it was").isEqualTo(3);
        assertThat(CALLS.stream().map(Object::getClass).collect(Collectors.toSet()))
                .containsExactlyInAnyOrder(NodeCall.class.getPermittedSubclasses());
    }
}
