// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Token;
import io.tailrace.gateway.access.UserRates;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.http.Answers;
import io.tailrace.gateway.http.HttpMemory;
import io.tailrace.gateway.http.OriginPolicy;
import io.tailrace.gateway.login.Login;
import io.tailrace.gateway.loop.LoopDependencies;
import io.tailrace.gateway.session.ErrorCode;
import io.tailrace.gateway.session.Filter;
import io.tailrace.gateway.wire.BadFrameException;
import io.tailrace.protocol.streams.StreamReply;
import io.tailrace.protocol.streams.StreamReply.Status;
import io.tailrace.protocol.streams.StreamRequest;
import io.tailrace.protocol.streams.StreamRequest.Operation;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP routes of one event loop: {@code /v1/topics/:topic/streams/NAME}, the list of a topic's streams, and
 * {@code /v1/stream/NAME} for the topic {@value #DEFAULT_TOPIC}.
 */
public final class StreamRoutes {

    private static final String DEFAULT_TOPIC = "streams";
    private static final String SHORT_PREFIX = "/v1/stream/";
    private static final String LIST_PATH = "/v1/topics/:topic/streams";
    private static final List<String> PATHS = List.of(SHORT_PREFIX + "*", LIST_PATH + "/*");
    private static final Pattern STREAM_PATH = Pattern.compile("/v1/(stream|topics/[^/]+/streams)/.*");

    /** The uses of a response that run it in the requesting page, where the response's own sandbox does not apply. */
    private static final Pattern CODE = Pattern.compile("script|style|xslt|.*worker|.*worklet");

    private static final String ALLOWED_HEADERS =
            "authorization, content-type, if-match, if-none-match, stream-ttl, stream-expires-at,"
                    + " stream-closed, stream-seq, producer-id, producer-epoch, producer-seq";
    private static final String EXPOSED_HEADERS =
            "etag, location, retry-after, stream-next-offset, stream-up-to-date, stream-closed,"
                    + " stream-cursor, stream-ttl, stream-expires-at, stream-sse-data-encoding, producer-epoch, producer-seq,"
                    + " producer-expected-seq, producer-received-seq, tailrace-earliest-offset";

    /** A client that polls at {@code now} has no offset to resume from, so it gets one soon. */
    private static final int FIRST_POLL_MS = 3_000;

    private static final short CREATE_TOPICS_VERSION = 7;
    private static final int CREATE_TIMEOUT_MS = 30_000;
    private static final String TARGET = "tailrace.stream";

    private record Target(String topic, String name) {}

    private final LoopDependencies shared;
    private final DurableStreams streams;

    /** The live reads in flight. Readers at the same offset of a stream share one. */
    private final Map<StreamRequest, Future<StreamReply>> polls = new HashMap<>();

    public StreamRoutes(LoopDependencies shared, DurableStreams streams) {
        this.shared = shared;
        this.streams = streams;
    }

    /** Answers a CORS preflight for a stream, and passes on other requests. A browser proceeds only if the response names its origin. */
    public static void preflight(RoutingContext ctx, OriginPolicy origins) {
        HttpServerRequest request = ctx.request();
        if (!HttpMethod.OPTIONS.equals(request.method())
                || !STREAM_PATH.matcher(ctx.normalizedPath()).matches()) {
            ctx.next();
            return;
        }
        String origin = request.getHeader("origin");
        if (origin != null && origins.refusal(request).isEmpty()) {
            ctx.response().putHeader("access-control-allow-origin", origin).putHeader("access-control-max-age", "600");
        }
        ctx.response()
                .setStatusCode(204)
                .putHeader("vary", "origin")
                .putHeader("access-control-allow-methods", "GET, HEAD, PUT, POST, DELETE")
                .putHeader("access-control-allow-headers", ALLOWED_HEADERS)
                .end()
                .onFailure(lost -> {});
    }

    public void mount(Router router) {
        StreamList list = new StreamList(shared, streams);
        Answers.get(router, LIST_PATH).handler(list::get);
        for (String path : PATHS) {
            Answers.get(router, path)
                    .handler(ctx -> admit(ctx, AclOperation.READ))
                    .handler(this::read);
            router.route(path)
                    .method(HttpMethod.PUT)
                    .method(HttpMethod.POST)
                    .method(HttpMethod.DELETE)
                    .handler(ctx -> admit(ctx, AclOperation.WRITE))
                    .handler(StreamRoutes::reserveBody)
                    .handler(this::readBody);
        }
    }

    /** Checks the client's permission before anything else, so that others learn nothing about the stream. */
    private void admit(RoutingContext ctx, AclOperation operation) {
        // The content is the users', with a type of their choice. It must not run as a page of this origin.
        ctx.response()
                .putHeader("content-security-policy", "sandbox; default-src 'none'")
                .putHeader("cross-origin-resource-policy", "same-origin");
        if (OriginPolicy.isForeign(ctx.request())) {
            ctx.response().putHeader("access-control-expose-headers", EXPOSED_HEADERS);
        }
        String topic = Objects.requireNonNullElse(ctx.pathParam("topic"), DEFAULT_TOPIC);
        int segments = ctx.pathParam("topic") == null ? 3 : 5;
        String name = name(ctx.normalizedPath(), segments);
        String refusal = refusal(Login.visitor(ctx), operation, topic, name.getBytes(UTF_8));
        MultiMap headers = ctx.request().headers();
        if (refusal != null) {
            Answers.refuse(ctx, refusal);
        } else if (!name.equals(name(ctx.request().path(), segments))) {
            // Routers and proxies remove these parts of a path, which would make two names one stream.
            throw BadFrameException.of(
                    "the path must not have //, /./ or /../; write the slashes of such a name as %2F");
        } else if (CODE.matcher(Objects.requireNonNullElse(headers.get("sec-fetch-dest"), ""))
                .matches()) {
            Answers.refuse(ctx, "a page cannot load a stream as a script or a style sheet");
        } else if (name.equals("__ds") || name.startsWith("__ds/")) {
            HttpReplies.error(
                    ctx.response(),
                    501,
                    "unsupported",
                    "the protocol reserves __ds for subscriptions, which this server does not have");
        } else if (headers.contains("stream-forked-from")
                || headers.contains("stream-fork-offset")
                || headers.contains("stream-fork-sub-offset")) {
            HttpReplies.error(ctx.response(), 501, "unsupported", "this server does not fork streams");
        } else {
            ctx.put(TARGET, new Target(topic, name)).next();
        }
    }

    private static String name(String path, int segmentsBefore) {
        String[] parts = path.split("/", segmentsBefore + 1);
        return parts.length > segmentsBefore ? HttpRequests.name(parts[segmentsBefore]) : "";
    }

    private static @Nullable String refusal(Visitor visitor, AclOperation operation, String topic, byte[] key) {
        if (!visitor.may(operation, topic)) {
            return "not allowed on " + topic;
        }
        if (operation == AclOperation.WRITE) {
            return visitor.refusalToWrite(key, topic);
        }
        return visitor.narrowed(new Filter(ByteBuffer.wrap(key), null, List.of(), List.of()), topic) == null
                ? "the token does not open the key of this stream"
                : null;
    }

    /** Entity tags begin with the topic's id, because a topic that is created again repeats its offsets. */
    private String tagPrefix(String topic) {
        TopicImage image = shared.topics().metadata().image().topics().get(topic);
        return (image == null ? Uuid.ZERO_UUID : image.id()) + ":";
    }

    private void read(RoutingContext ctx) {
        Target target = ctx.get(TARGET);
        if (HttpMethod.HEAD.equals(ctx.request().method())) {
            streams.ask(StreamRequest.head(target.topic, target.name))
                    .onSuccess(
                            reply -> respond(ctx, reply, () -> HttpReplies.head(ctx, reply, tagPrefix(target.topic))));
            return;
        }
        String offset = HttpRequests.parameter(ctx, "offset");
        String live = HttpRequests.parameter(ctx, "live");
        boolean polls = "long-poll".equals(live);
        if (live != null && (offset == null || !polls && !live.equals("sse"))) {
            throw BadFrameException.of("live is long-poll or sse, and needs an offset");
        }
        int waitMs = !polls ? 0 : StreamRequest.NOW.equals(offset) ? FIRST_POLL_MS : RequestChecks.MAX_WAIT_MS;
        StreamRequest request =
                StreamRequest.read(target.topic, target.name, offset == null ? StreamRequest.START : offset, waitMs);
        Consumer<StreamReply> once =
                reply -> respond(ctx, reply, () -> HttpReplies.read(ctx, request, reply, tagPrefix(target.topic)));
        if (live == null) {
            poll(request).onSuccess(once::accept);
        } else if (shared.pingTimer().isFull()) {
            HttpReplies.error(ctx, StreamReply.error(Status.BUSY, "this node has too many live readers"));
        } else {
            LiveReader reader = new LiveReader(ctx, shared, this::poll);
            reader.start(request, polls ? once : reply -> respond(ctx, reply, () -> reader.follow(request, reply)));
        }
    }

    private Future<StreamReply> poll(StreamRequest request) {
        Future<StreamReply> reply = polls.get(request);
        if (reply == null) {
            reply = streams.ask(request);
            if (request.waitMs() > 0 && StreamOffset.isValid(request.offset())) {
                polls.put(request, reply);
                reply.onComplete(done -> polls.remove(request));
            }
        }
        return reply.onSuccess(found -> {
            if (!found.messages().isEmpty()) {
                shared.loop().metrics().delivered(found.messages().size(), HttpReplies.bytes(found), true);
            }
        });
    }

    private static void respond(RoutingContext ctx, StreamReply reply, Runnable success) {
        if (ctx.response().closed() || ctx.response().ended() || !Answers.confirmLogin(ctx)) {
            return;
        }
        if (reply.status().isSuccess()) {
            success.run();
        } else {
            HttpReplies.error(ctx, reply);
        }
    }

    private static void reserveBody(RoutingContext ctx) {
        HttpServerRequest request = ctx.request();
        String length = request.getHeader("content-length");
        if (length != null && (length.length() > 9 || Integer.parseInt(length) > RequestChecks.MAX_APPEND_BYTES)) {
            Answers.error(ctx.response(), ErrorCode.TOO_LARGE, RequestChecks.TOO_LARGE);
        } else if (length == null
                && request.version() != HttpVersion.HTTP_2
                && !request.headers().contains("transfer-encoding")) {
            ctx.next();
        } else {
            HttpMemory.takeForBody(ctx);
        }
    }

    /** Reads the body as it is. Vert.x Web's handler would parse the content types of forms. */
    private void readBody(RoutingContext ctx) {
        HttpServerRequest request = ctx.request();
        String encoding = request.getHeader("content-encoding");
        if (encoding != null && !encoding.equalsIgnoreCase("identity")) {
            HttpReplies.error(ctx.response(), 415, "unsupported", "send the body without Content-Encoding");
            return;
        }
        if (request.isEnded()) {
            write(ctx, new byte[0]);
            return;
        }
        if ("100-continue".equalsIgnoreCase(request.getHeader("expect"))) {
            ctx.response().writeContinue().onFailure(lost -> {});
        }
        Buffer body = Buffer.buffer();
        request.handler(piece -> {
                    if (ctx.response().ended()) {
                        return; // The rest of a rejected body is discarded.
                    }
                    if (body.length() + piece.length() > RequestChecks.MAX_APPEND_BYTES) {
                        Answers.error(ctx.response(), ErrorCode.TOO_LARGE, RequestChecks.TOO_LARGE);
                    } else {
                        body.appendBuffer(piece);
                    }
                })
                .endHandler(end -> {
                    if (!ctx.response().ended()) {
                        write(ctx, body.getBytes());
                    }
                })
                .resume();
    }

    private void write(RoutingContext ctx, byte[] body) {
        Target target = ctx.get(TARGET);
        Visitor visitor = Login.visitor(ctx);
        StreamRequest request;
        try {
            request = HttpRequests.write(ctx.request(), target.topic, target.name, body, tagPrefix(target.topic))
                    .withSender(visitor.token().map(Token::sender).orElse(""));
        } catch (BadFrameException malformed) {
            ctx.fail(malformed);
            return;
        }
        if (!Answers.confirmLogin(ctx)
                || !isWithinRate(ctx, Math.max(1, request.messages().size()))) {
            return;
        }
        (needsTopic(visitor, request) ? createTopic(visitor, request) : streams.ask(request)).onSuccess(reply -> {
            int messages = request.messages().size();
            shared.loop()
                    .metrics()
                    .published(
                            reply.status() == Status.OK || reply.status() == Status.CREATED ? messages : 0,
                            reply.status().isSuccess() ? 0 : messages);
            if (!ctx.response().closed() && !ctx.response().ended()) {
                HttpReplies.write(ctx, request, reply, tagPrefix(target.topic));
            }
        });
    }

    private boolean isWithinRate(RoutingContext ctx, int records) {
        UserRates rates = shared.loop().users().rates();
        long waitMs = rates.charge(Login.visitor(ctx), 0, System.nanoTime());
        if (waitMs > 0) {
            ctx.response().putHeader("retry-after", Long.toString(Math.ceilDiv(waitMs, 1000)));
            Answers.error(
                    ctx.response(),
                    ErrorCode.RATE_LIMIT,
                    "the user writes faster than its token's rate; wait " + waitMs + " ms");
            return false;
        }
        rates.charge(Login.visitor(ctx), records, System.nanoTime());
        return true;
    }

    private boolean needsTopic(Visitor visitor, StreamRequest request) {
        return request.operation() == Operation.CREATE
                && !hasTopic(request)
                && streams.dependencies().createsTopics()
                && visitor.token().isEmpty()
                && RequestChecks.check(request) == null;
    }

    private boolean hasTopic(StreamRequest request) {
        return shared.topics().metadata().image().topics().containsKey(request.topic());
    }

    /** Creates the topic with the client's permissions, and then serves the request. */
    private Future<StreamReply> createTopic(Visitor visitor, StreamRequest request) {
        CreatableTopic topic = new CreatableTopic()
                .setName(request.topic())
                .setNumPartitions(-1)
                .setReplicationFactor((short) -1);
        topic.configs().add(new CreatableTopicConfig().setName(StreamTopics.KEY).setValue("true"));
        CreateTopicsRequestData create = new CreateTopicsRequestData().setTimeoutMs(CREATE_TIMEOUT_MS);
        create.topics().add(topic);
        return shared.loop()
                .apis()
                .ask(visitor, CREATE_TOPICS_VERSION, create, CreateTopicsResponseData.class)
                .transform(done -> {
                    if (hasTopic(request)) {
                        return streams.ask(request);
                    }
                    var result = done.failed()
                            ? null
                            : done.result().topics().iterator().next();
                    Errors error = result == null ? Errors.REQUEST_TIMED_OUT : Errors.forCode(result.errorCode());
                    Status status =
                            switch (error) {
                                case TOPIC_AUTHORIZATION_FAILED -> Status.NOT_AUTHORIZED;
                                case INVALID_TOPIC_EXCEPTION, INVALID_CONFIG, INVALID_REQUEST, POLICY_VIOLATION ->
                                    Status.INVALID;
                                default -> Status.UNAVAILABLE;
                            };
                    String reason =
                            result == null || result.errorMessage() == null ? error.message() : result.errorMessage();
                    return Future.succeededFuture(StreamReply.error(
                            status, "the topic " + request.topic() + " cannot be created: " + reason));
                });
    }
}
