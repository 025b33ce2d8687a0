// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.bus.LogReplay;
import io.tailrace.cluster.bus.LogReplay.ReplayException;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.memory.MemoryUse;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.SystemTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Token;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.kafka.KafkaApis;
import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.gateway.session.NewRecord;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The revoked users of the cluster. A revocation is a record in {@link Token#REVOCATIONS_TOPIC}, which is created by
 * the first revocation. Each node follows that topic, so revocations reach all nodes at once and survive restarts. Any
 * thread may call the public methods.
 */
public final class Revocations {

    private static final Logger LOG = LoggerFactory.getLogger(Revocations.class);

    /** How long a revocation is kept, which is longer than any token issued before it can live. */
    private static final long RETENTION_MS = SystemTopics.REVOCATIONS_RETENTION_MS;

    /** The estimated heap of a revoked user. */
    private static final long USER_BYTES = 256;

    private static final long PURGE_MS = 60_000;
    private static final int CREATE_TIMEOUT_MS = 30_000;
    private static final long RETRY_MS = 250;

    /** Loading counts as a problem after this many failures, which is more than an election causes. */
    private static final int QUIET_FAILURES = 20;

    private static final int WRITE_ATTEMPTS = 40;
    private static final short CREATE_TOPICS_VERSION = 7;
    private static final int MAX_REPLICAS = 3;

    private record User(String maker, String name) {}

    /** Its revocation ends the tokens of all users. No issuer has an empty name. */
    private static final User EVERYONE = new User("", "");

    private final VertxInternal vertx;
    private final ContextInternal context;
    private final MemoryAccount memory;
    private final LogShards logs;
    private final MetadataView metadata;
    private final Function<ApiMessage, Future<ApiMessage>> admin;
    private final Map<User, Long> revokedAtMs = new ConcurrentHashMap<>();
    private final Set<Runnable> listeners = new CopyOnWriteArraySet<>();
    private final AtomicBoolean isFollowing = new AtomicBoolean();
    private volatile boolean isLoaded;
    private volatile boolean closed;
    private volatile List<String> problems = List.of();

    /**
     * The offset that the log is known to have reached. The topic is created for a revocation, so one that is older
     * than this process has at least one record.
     */
    private long minEndOffset;

    /** True until this node has seen that the log is not lost. A new revocation would hide that it is empty. */
    private volatile boolean mayBeLost;

    private int failures;
    private long purgedMs;

    /** @param node the identity that creates the topic */
    public Revocations(Vertx vertx, LogShards logs, MetadataView metadata, KafkaApis apis, Visitor node) {
        this.vertx = (VertxInternal) vertx;
        this.context = this.vertx.createEventLoopContext();
        this.memory = GatewayMemory.of(vertx).plan().account(MemoryUse.REVOCATIONS);
        this.logs = logs;
        this.metadata = metadata;
        this.admin = request -> apis.ask(node, CREATE_TOPICS_VERSION, request);
        this.isLoaded = topic() == null;
        this.mayBeLost = !isLoaded;
        this.minEndOffset = isLoaded ? 0 : 1;
        metadata.onChange(image -> follow());
        follow();
    }

    /**
     * Returns true once this node has read all revocations that were written before it started. It must not accept
     * tokens until then, nor while damage in the log hides a later revocation.
     */
    public boolean isLoaded() {
        return isLoaded;
    }

    /** Returns why the revocations cannot be loaded, or nothing. */
    public List<String> problems() {
        return problems;
    }

    public boolean isRevoked(Token token) {
        if (revokedAtMs.isEmpty()) {
            return false;
        }
        Long revokedAt = revokedAtMs.get(new User(token.maker(), token.holder()));
        return (revokedAt != null && token.isEndedBy(revokedAt))
                || token.issuedMs() <= revokedAtMs.getOrDefault(EVERYONE, Long.MIN_VALUE);
    }

    /** Returns a new token with the latest revocation of its holder, so that exactly the later ones end it. */
    public Token stamp(Token token) {
        return isLoaded
                ? token.withKnownRevocation(revokedAtMs.getOrDefault(new User(token.maker(), token.holder()), 0L))
                : token;
    }

    /** Returns true if further revocations must be rejected. Dropping an old one would make its tokens valid again. */
    public boolean isFull() {
        return !memory.fits(USER_BYTES);
    }

    /** @param listener runs on any thread after new revocations */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    public void close() {
        closed = true;
    }

    /**
     * Revokes all tokens that {@code maker} has issued so far for the end user {@code name}. Completes on the caller's
     * context when that is durable, {@link #isRevoked} says so on this node, and the listeners have run.
     */
    public Future<Void> revoke(String maker, String name) {
        return awaitCheck(WRITE_ATTEMPTS).compose(checked -> revoke(new User(maker, name)));
    }

    private Future<Void> awaitCheck(int attempts) {
        if (!mayBeLost) {
            return Future.succeededFuture();
        }
        return attempts > 1 && !closed
                ? vertx.timer(RETRY_MS).compose(due -> awaitCheck(attempts - 1))
                : Future.failedFuture("this node has not read " + Token.REVOCATIONS_TOPIC + " yet");
    }

    private Future<Void> revoke(User user) {
        // The revocations of a user have rising times, even if the clock is set back.
        long atMs = Math.max(System.currentTimeMillis(), revokedAtMs.getOrDefault(user, 0L) + 1);
        byte[] value = JsonObject.of("issuer", user.maker, "name", user.name, "at", atMs)
                .toBuffer()
                .getBytes();
        return write(new NewRecord(0, null, value, List.of()), WRITE_ATTEMPTS).map(durable -> {
            revokedAtMs.merge(user, atMs, Math::max);
            listeners.forEach(Runnable::run);
            return durable;
        });
    }

    private Future<Void> write(NewRecord record, int attempts) {
        TopicImage topic = topic();
        Future<String> failure = topic == null
                ? create()
                : new Publisher(logs)
                        .write(topic, List.of(record))
                        .map(results -> results.getFirst().error() == null
                                ? ""
                                : results.getFirst().text());
        return failure.compose(reason -> {
            if (reason.isEmpty()) {
                return Future.succeededFuture();
            }
            return attempts > 1 && !closed
                    ? vertx.timer(RETRY_MS).compose(due -> write(record, attempts - 1))
                    : Future.failedFuture(reason);
        });
    }

    /**
     * Tries to create the revocations topic. The result is always a failure message, so that the caller retries its
     * write; it is reported if the retries run out.
     */
    private Future<String> create() {
        long nodes = metadata.image().brokers().values().stream()
                .filter(it -> !it.fenced())
                .count();
        CreateTopicsRequestData.CreatableTopic topic = new CreateTopicsRequestData.CreatableTopic()
                .setName(Token.REVOCATIONS_TOPIC)
                .setNumPartitions(1)
                .setReplicationFactor((short) Math.clamp(nodes, 1, MAX_REPLICAS));
        Map.of(
                        "cleanup.policy",
                        "delete",
                        "retention.bytes",
                        "-1",
                        "retention.ms",
                        "" + RETENTION_MS,
                        "segment.ms",
                        "" + RETENTION_MS)
                .forEach((key, value) -> topic.configs()
                        .add(new CreateTopicsRequestData.CreatableTopicConfig()
                                .setName(key)
                                .setValue(value)));
        CreateTopicsRequestData request = new CreateTopicsRequestData().setTimeoutMs(CREATE_TIMEOUT_MS);
        request.topics().add(topic);
        return admin.apply(request)
                .map(response -> "cannot create " + Token.REVOCATIONS_TOPIC + ": "
                        + ((CreateTopicsResponseData) response)
                                .topics()
                                .iterator()
                                .next()
                                .errorMessage());
    }

    private @Nullable TopicImage topic() {
        return metadata.image().topics().get(Token.REVOCATIONS_TOPIC);
    }

    private void follow() {
        TopicImage topic = topic();
        if (topic != null && !closed && isFollowing.compareAndSet(false, true)) {
            PartitionKey partition = PartitionKey.of(topic, 0);
            context.runOnContext(here -> read(partition, LogReplay.committed(partition)));
        }
    }

    private void read(PartitionKey partition, LogReplay replay) {
        if (closed || partition.in(metadata.image()).isEmpty()) {
            if (topic() == null) {
                onLoaded();
            }
            isFollowing.set(false);
            follow(); // start following again if the topic has been recreated meanwhile
            return;
        }
        logs.ask(partition, replay.nextRequest(SteadyClock.nowMs()))
                .compose(reply -> context.executeBlocking(
                        () -> {
                            replay.onReply(reply, this::apply);
                            purge();
                            memory.set(USER_BYTES * revokedAtMs.size());
                            return replay.isLoaded();
                        },
                        false))
                .onSuccess(isComplete -> {
                    if (isComplete && replay.offset() < minEndOffset) {
                        onLoss(partition);
                        return;
                    }
                    minEndOffset = Math.max(minEndOffset, replay.offset());
                    mayBeLost = replay.offset() < minEndOffset;
                    if (isComplete) {
                        onLoaded();
                    }
                    read(partition, replay);
                })
                .onFailure(failure -> {
                    onFailure(failure);
                    if (!closed) {
                        context.setTimer(RETRY_MS, due -> read(partition, replay));
                    }
                });
    }

    /** Nobody knows whose revocations are lost, so this ends all tokens that exist. */
    private void onLoss(PartitionKey partition) {
        isLoaded = false;
        mayBeLost = true;
        LOG.warn("{} has lost records; revoking all tokens that were issued until now", Token.REVOCATIONS_TOPIC);
        revoke(EVERYONE).onComplete(written -> {
            if (written.succeeded()) {
                minEndOffset = 1;
            } else {
                problems = List.of("tokens are rejected, because " + Token.REVOCATIONS_TOPIC
                        + " has lost records and cannot be written: "
                        + written.cause().getMessage());
            }
            read(partition, LogReplay.committed(partition));
        });
    }

    private void onLoaded() {
        mayBeLost = false;
        if (!problems.isEmpty()) {
            LOG.info("the revocations are loaded; this node accepts tokens again");
        }
        isLoaded = true;
        problems = List.of();
        failures = 0;
    }

    private void onFailure(Throwable failure) {
        LOG.debug("cannot read the revocations now", failure);
        if (failure instanceof ReplayException it && it.error() == Errors.CORRUPT_MESSAGE) {
            isLoaded = false;
        }
        if (!isLoaded && ++failures >= QUIET_FAILURES) {
            String problem = "tokens are rejected, because " + Token.REVOCATIONS_TOPIC + " cannot be read: "
                    + failure.getMessage();
            if (problems.isEmpty()) {
                LOG.warn("{}", problem);
            }
            problems = List.of(problem);
        }
    }

    /** Applying a revocation twice does no harm, so a replay that starts over keeps the known ones. */
    private void apply(LogReplay.Part part) {
        MemoryRecords.readableRecords(part.batches()).records().forEach(this::apply);
        listeners.forEach(Runnable::run);
    }

    private void purge() {
        long nowMs = System.currentTimeMillis();
        if (nowMs - purgedMs > PURGE_MS) {
            purgedMs = nowMs;
            revokedAtMs.values().removeIf(ms -> nowMs - ms > RETENTION_MS);
        }
    }

    private void apply(Record record) {
        try {
            JsonObject json = new JsonObject(UTF_8.decode(record.value()).toString());
            revokedAtMs.merge(
                    new User(json.getString("issuer"), json.getString("name")), json.getLong("at"), Math::max);
        } catch (RuntimeException garbled) {
            LOG.warn(
                    "skipped a record that is no revocation; topic={} offset={}",
                    Token.REVOCATIONS_TOPIC,
                    record.offset());
        }
    }
}
