// SPDX-License-Identifier: Apache-2.0
package io.tailrace.microbenchmarks;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.tailrace.broker.net.FrameAssembler;
import io.tailrace.protocol.FrameLimits;
import io.tailrace.protocol.GuardedReader;
import io.tailrace.protocol.RequestBody;
import io.tailrace.protocol.RequestHead;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** A produce request of 12 partitions with 1 KiB each: cut out of the socket's bytes, and read. */
@State(Scope.Thread)
public class FrameBenchmark {

    private static final short VERSION = 9;
    private static final int PARTITIONS = 12;
    private static final int MAX_BYTES = 1 << 20;

    private final FrameAssembler frames = new FrameAssembler(PooledByteBufAllocator.DEFAULT, bytes -> true);
    private ByteBuf received;

    @Setup
    public void encode() {
        List<PartitionProduceData> partitions = java.util.stream.IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new PartitionProduceData()
                        .setIndex(partition)
                        .setRecords(MemoryRecords.readableRecords(RecordBatches.of(1, 1024))))
                .toList();
        TopicProduceDataCollection topics = new TopicProduceDataCollection();
        topics.add(new TopicProduceData().setName("orders").setPartitionData(partitions));
        ProduceRequestData request = new ProduceRequestData()
                .setAcks((short) -1)
                .setTimeoutMs(30_000)
                .setTopicData(topics);
        ByteBuffer body = MessageUtil.toByteBufferAccessor(request, VERSION).buffer();
        ByteBuffer head = ByteBuffer.allocate(11)
                .putShort(ApiKeys.PRODUCE.id)
                .putShort(VERSION)
                .putInt(1) // correlation id
                .putShort((short) -1) // client id
                .put((byte) 0) // tagged fields
                .flip();
        received = PooledByteBufAllocator.DEFAULT
                .directBuffer()
                .writeInt(head.remaining() + body.remaining())
                .writeBytes(head)
                .writeBytes(body);
    }

    @TearDown
    public void release() {
        received.release();
    }

    @Benchmark
    public Object decode() {
        frames.feed(received.retainedDuplicate());
        ByteBuf frame = frames.next(MAX_BYTES);
        GuardedReader reader = new GuardedReader(
                frame.nioBuffer(), FrameLimits.afterAuthentication().readCount());
        Object request = RequestBody.read(RequestHead.read(reader), reader).data();
        frame.release();
        return request;
    }
}
