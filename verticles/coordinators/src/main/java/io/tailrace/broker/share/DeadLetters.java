// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.broker.time.Backoff;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.config.GroupConfigs;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.share.GivenUp;
import io.tailrace.cluster.share.SavedShare;
import io.tailrace.cluster.share.ShareKey;
import io.tailrace.cluster.share.SharePartition;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the records that a group has given up to its dead letter topic, each once.
 *
 * <p>The order is: save that a record is given up, write its letter, save that the letter is written. So a record with a letter
 * is never delivered again, and a new leader searches for the former one's letters before it writes any. The search fences the
 * former leader: the dead letter topic rejects its writes from then on. An idempotent producer
 * repeats a batch with an unknown outcome unchanged. Failed writes are retried without a time limit.
 *
 * <p>On the context of its verticle.
 */
final class DeadLetters {

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetters.class);

    private static final int READ_BYTES = 1 << 20;
    private static final int MOST = 1_000;
    private static final long TIMEOUT_MS = 30_000;
    private static final Backoff BACKOFF = new Backoff(500, 30_000);
    private static final short ACKS_ALL = -1;
    private static final short PRODUCER_EPOCH = 0;
    private static final long NOBODY = -1;

    /** Letters on their way: they stay the same until they are written. */
    private record Batch(PartitionKey to, List<SimpleRecord> letters, List<GivenUp> due, long upTo) {}

    private final ShareSurroundings around;
    private final ShareKey key;
    private final PartitionKey partition;
    private final LeaderClaim leadership;
    private final SharePartition share;
    private final Runnable onChange;
    private final DeadLetterTopic topic;

    /** What is known to be written about the partition. */
    private SavedShare written = SavedShare.startingAt(0);

    private boolean busy;
    private boolean ended;

    /** Whether some of the letters may be written already. */
    private boolean unsure;

    private @Nullable Batch batch;
    private long producerId = NOBODY;
    private int sequence;
    private int most = MOST;
    private int failures;

    /** @param onChange called when the partition's state must be saved */
    DeadLetters(
            ShareSurroundings around, ShareKey key, LeaderClaim leadership, SharePartition share, Runnable onChange) {
        this.around = around;
        this.key = key;
        this.partition = leadership.partition();
        this.leadership = leadership;
        this.share = share;
        this.onChange = onChange;
        this.topic = new DeadLetterTopic(around, partition);
    }

    /** Goes on where another leader has stopped. */
    void takeOver(SavedShare saved) {
        unsure = true;
        written(saved);
    }

    /** What is written about the partition now: records that are given up there may have their letters. */
    void written(SavedShare saved) {
        written = saved;
        goOn();
    }

    /** Whether there is nothing to bring. */
    boolean isIdle() {
        return !busy;
    }

    private void goOn() {
        if (busy || ended) {
            return;
        }
        List<GivenUp> due = share.givenUp(written);
        if (due.isEmpty()) {
            unsure = false;
        } else {
            busy = true;
            bring(due);
        }
    }

    /** Stops; another leader continues. */
    void end() {
        ended = true;
    }

    private void bring(List<GivenUp> due) {
        if (around.deadLetterTopic(key.groupId()).isEmpty()) {
            // The group does not want any more letters.
            due.forEach(range -> share.setAside(range.first(), range.last()));
            done();
            return;
        }
        topic.find(around.deadLetterTopic(key.groupId()))
                .compose(found -> unsure ? withoutThoseThere(found, due) : round(found, due))
                .onComplete(round -> {
                    if (ended) {
                        return;
                    }
                    if (round.succeeded()) {
                        failures = 0;
                        done();
                    } else {
                        again(due, round.cause());
                    }
                });
    }

    private void done() {
        busy = false;
        onChange.run();
        goOn();
    }

    private void again(List<GivenUp> due, Throwable why) {
        long pauseMs = BACKOFF.delayMs(failures);
        if (failures++ % 10 == 0) {
            LOG.warn(
                    "group={} {}: dead letters wait and are tried again: {}",
                    key.groupId(),
                    partition.topicPartition(),
                    why.getMessage());
        }
        around.vertx().setTimer(pauseMs, rang -> {
            if (!ended) {
                bring(due);
            }
        });
    }

    /** Skips the records for which a former leader has written a letter. */
    private Future<Void> withoutThoseThere(TopicImage to, List<GivenUp> due) {
        return new DeadLetterSearch(
                        around.context(), around.deadLetters().log(), leadership, topic.partition(to), records())
                .find()
                .map(offsets -> {
                    for (GivenUp range : due) {
                        for (long offset = range.first(); offset <= range.last(); offset++) {
                            if (offsets.contains(String.valueOf(offset))) {
                                share.setAside(offset, offset);
                            }
                        }
                    }
                    unsure = false;
                    return null;
                });
    }

    private DeadLetterRecords records() {
        return new DeadLetterRecords(
                key,
                partition.topic(),
                GroupConfigs.copiesDeadLetters(around.configs(key.groupId())),
                around.limits(key.groupId()).deliveries());
    }

    private Future<Void> round(TopicImage to, List<GivenUp> due) {
        Batch open = batch;
        if (open != null && open.to.equals(topic.partition(to))) {
            return write(open);
        }
        long from = due.get(0).first();
        Read read = new Read(
                Isolation.READ_UNCOMMITTED,
                0,
                new ReadGate(0),
                new ByteBudget(READ_BYTES),
                List.of(new Read.Part(partition, from, READ_BYTES, -1, -1)));
        return around.bus().ask(around.bus().shardOf(partition), read).compose(reply -> {
            Read.Result found = reply.results().get(0);
            if (found.logStartOffset() > from) {
                // Retention was quicker.
                found.records().release();
                share.logStartsAt(found.logStartOffset());
                return Future.succeededFuture();
            }
            if (found.error() != Errors.NONE || found.records().isEmpty()) {
                found.records().release();
                return Future.failedFuture("its record cannot be read now: " + found.error());
            }
            DeadLetterRecords records = records();
            int atOnce = most;
            return around.context()
                    .executeBlocking(() -> records.letters(found, due, atOnce), false)
                    .onComplete(any -> found.records().release())
                    .compose(letters -> {
                        Batch next = new Batch(topic.partition(to), letters.records(), due, letters.upTo());
                        if (next.letters.isEmpty()) {
                            // Compaction has taken what was there.
                            setAside(next);
                            return Future.succeededFuture();
                        }
                        batch = next;
                        return write(next);
                    });
        });
    }

    private Future<Void> write(Batch open) {
        if (producerId == NOBODY) {
            return around.deadLetters().producerIds().get().compose(id -> {
                producerId = id;
                sequence = 0;
                return write(open);
            });
        }
        MemoryRecords records = MemoryRecords.withIdempotentRecords(
                Compression.NONE, producerId, PRODUCER_EPOCH, sequence, open.letters.toArray(SimpleRecord[]::new));
        Append append = new Append(
                Append.Origin.GATEWAY,
                ACKS_ALL,
                System.currentTimeMillis() + TIMEOUT_MS,
                List.of(new Append.Part(open.to, -1, records.buffer())));
        return around.deadLetters()
                .log()
                .ask(open.to, append, Optional.of(leadership))
                .compose(reply -> afterWrite(open, reply.results().get(0)));
    }

    private Future<Void> afterWrite(Batch open, Append.Result result) {
        switch (result.error()) {
            case NONE -> {
                sequence += open.letters.size();
                most = MOST;
                batch = null;
                setAside(open);
                return Future.succeededFuture();
            }
            case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE -> {
                return smaller(open);
            }
            case OUT_OF_ORDER_SEQUENCE_NUMBER, UNKNOWN_PRODUCER_ID, INVALID_PRODUCER_EPOCH -> {
                // The topic has lost its end, or forgotten the producer.
                producerId = NOBODY;
                batch = null;
                unsure = true;
            }
            default -> {}
        }
        return Future.failedFuture(result.message() == null ? result.error().message() : result.message());
    }

    /** Only those that the batch was made for: others between them may have been given up since. */
    private void setAside(Batch done) {
        for (GivenUp range : done.due) {
            if (range.first() <= done.upTo) {
                share.setAside(range.first(), Math.min(range.last(), done.upTo));
            }
        }
    }

    /** Writes the letters one by one. One that is too large goes without its value; its headers name the source. */
    private Future<Void> smaller(Batch open) {
        if (open.letters.size() > 1) {
            most = 1;
            batch = null;
            return Future.succeededFuture();
        }
        SimpleRecord letter = open.letters.get(0);
        if (!letter.value().hasRemaining()) {
            return Future.failedFuture("the topic takes no record as large as that");
        }
        LOG.warn(
                "group={} {}: a dead letter is larger than its topic takes, and is written without its value",
                key.groupId(),
                partition.topicPartition());
        Batch less = new Batch(open.to, List.of(DeadLetterRecords.withoutValue(letter)), open.due, open.upTo);
        batch = less;
        return write(less);
    }
}
