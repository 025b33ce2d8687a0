// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.gateway.durable.ReadRules.Message;
import io.tailrace.gateway.durable.StreamMachine.Clocks;
import io.tailrace.gateway.durable.StreamMachine.Effect;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;

/** A machine on a log in memory. The test decides when the machine's effects complete, and how. */
final class ModelPartition {

    final List<Record> log = new ArrayList<>();
    final List<Effect<Consumer<StreamReply>>> pending = new ArrayList<>();
    long cacheBytes = 1 << 20;
    long nowMs;
    int committed;
    int batches;
    StreamMachine<Consumer<StreamReply>> machine = new StreamMachine<>(now());

    Clocks now() {
        return new Clocks(nowMs, nowMs);
    }

    void submit(StreamRequest request, Consumer<StreamReply> onReply) {
        assertThat(RequestChecks.check(request)).isNull();
        machine.onRequest(onReply, request, now());
    }

    /** Runs a request and all other work to its end. */
    StreamReply ask(StreamRequest request) {
        List<StreamReply> replies = new ArrayList<>();
        submit(request, replies::add);
        settle();
        return replies.getFirst();
    }

    void settle() {
        committed = log.size();
        for (poll(); !pending.isEmpty(); poll()) {
            complete(pending.removeFirst());
        }
    }

    void poll() {
        pending.addAll(machine.poll(cacheBytes, now()));
    }

    void complete(Effect<Consumer<StreamReply>> effect) {
        switch (effect) {
            case Effect.Reply<Consumer<StreamReply>> it -> it.ticket().accept(it.reply());
            case Effect.FindEnd<Consumer<StreamReply>> it ->
                machine.onEnd(committed == log.size() ? OptionalLong.of(committed) : OptionalLong.empty());
            case Effect.Load<Consumer<StreamReply>> it ->
                machine.onLoaded(it.name(), load(it.name(), it.until()), now());
            case Effect.Write<Consumer<StreamReply>> it -> {
                long base = append(it.batch());
                committed = log.size();
                machine.onWritten(base, now());
            }
            case Effect.Scan<Consumer<StreamReply>> it ->
                it.ticket()
                        .accept(ReadRules.reply(
                                it.state(),
                                it.from(),
                                messages(
                                        it.name(),
                                        it.from().logOffset(),
                                        it.state().tail())));
        }
    }

    long append(MemoryRecords records) {
        long base = log.size();
        records.buffer().putLong(0, base);
        records.records().forEach(log::add);
        batches++;
        return base;
    }

    /** Starts a new leader epoch. A batch in flight is lost. */
    void elect() {
        pending.addAll(machine.close());
        List<Effect<Consumer<StreamReply>>> last = List.copyOf(pending);
        pending.clear();
        machine = new StreamMachine<>(now());
        last.stream()
                .filter(it -> it instanceof Effect.Reply || it instanceof Effect.Scan)
                .forEach(this::complete);
    }

    private StreamState load(String name, long until) {
        assertThat(until).isLessThanOrEqualTo(committed);
        List<StreamState> newestFirst = new ArrayList<>();
        ByteBuffer key = text(name);
        for (int i = (int) until - 1; i >= 0 && !StreamState.isComplete(newestFirst); i--) {
            if (key.equals(log.get(i).key())) {
                newestFirst.add(StreamState.of(log.get(i)));
            }
        }
        assertThat(newestFirst.size()).isLessThanOrEqualTo(StreamState.MAX_PRODUCERS);
        return StreamState.merge(newestFirst);
    }

    List<Message> messages(String name, long from, long until) {
        return log.subList((int) from, (int) until).stream()
                .filter(record -> text(name).equals(record.key()) && StreamState.number(record) > 0)
                .map(record -> new Message(record.offset(), StreamState.number(record), record.value()))
                .toList();
    }

    static ByteBuffer text(String text) {
        return ByteBuffer.wrap(text.getBytes(UTF_8));
    }

    static List<ByteBuffer> texts(String... texts) {
        return Arrays.stream(texts).map(ModelPartition::text).toList();
    }

    static List<String> texts(StreamReply reply) {
        return reply.messages().stream().map(Utils::utf8).toList();
    }
}
