// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBuf;
import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.broker.request.ApiVersionsApi;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.protocol.FrameLimits;
import io.tailrace.protocol.GuardedReader;
import io.tailrace.protocol.HeapBudgetException;
import io.tailrace.protocol.MalformedFrameException;
import io.tailrace.protocol.RequestBody;
import io.tailrace.protocol.RequestHead;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;

/** Parses a frame into a request and calls the handler of its API. One event loop uses it. */
final class RequestDispatcher {

    /** The placeholder header of a raw SASL token. */
    private static final RequestHead BARE_TOKEN = new RequestHead(ApiKeys.SASL_AUTHENTICATE, (short) 0, 0, "");

    private final ApiRegistry apis;
    private final String listener;
    private final RequestLimits rules;
    private final Context context;
    private final HeapShare heap;
    private final int affordableReads;
    private final NodeMemory memory;

    RequestDispatcher(ConnectionServices services, Context context, HeapShare heap) {
        this.apis = services.apis();
        this.listener = services.config().name();
        this.rules = services.config().requests();
        this.context = context;
        this.heap = heap;
        this.memory = services.deps().memory();
        this.affordableReads = HeapShare.affordableReads(memory.heap());
    }

    /** Returns the frame limits for the connection's authentication state. */
    FrameLimits limits(ConnectionState connection) {
        return connection.authenticated() ? rules.afterAuthentication() : rules.beforeAuthentication();
    }

    /** Returns the minimum size of the connection's next frame, without its length field. */
    int minFrameBytes(ConnectionState connection) {
        return connection.awaitsBareToken() ? 1 : RequestHead.MIN_BYTES;
    }

    /**
     * Parses a request and reserves heap for it and its response. The result retains {@code frame} if it needs it.
     * ApiVersions of an unknown version is not parsed, and must be answered with {@link #refusal()}.
     *
     * @throws HeapBudgetException if there is not enough heap now; nothing was reserved, and the frame may be read again
     * @throws MalformedFrameException if the frame is unreadable, its API is not served or its version does not exist.
     *     As in Kafka, the connection closes: the client ignored ApiVersions and could not read any response
     */
    InFlightRequest read(ByteBuf frame, ConnectionState connection) {
        heap.begin();
        try {
            return connection.awaitsBareToken() ? bareToken(frame, connection) : parse(frame, connection);
        } catch (MalformedFrameException | HeapBudgetException e) {
            heap.cancel();
            throw e;
        }
    }

    private InFlightRequest bareToken(ByteBuf frame, ConnectionState connection) {
        byte[] token = new byte[frame.readableBytes()];
        frame.getBytes(frame.readerIndex(), token);
        InFlightRequest request = begin(BARE_TOKEN, frame, connection);
        request.hold(
                new SaslAuthenticateRequest.Builder(new SaslAuthenticateRequestData().setAuthBytes(token))
                        .build(BARE_TOKEN.version()),
                heap.handOver(0, 0),
                null);
        request.answerAsBareToken();
        return request;
    }

    private InFlightRequest begin(RequestHead head, ByteBuf frame, ConnectionState connection) {
        return new InFlightRequest(
                head,
                connection.contextOf(head, listener, SteadyClock.nowMs(), context),
                frame.readableBytes(),
                System.nanoTime());
    }

    private InFlightRequest parse(ByteBuf frame, ConnectionState connection) {
        int readCount = Math.min(limits(connection).readCount(), affordableReads);
        GuardedReader reader = new GuardedReader(frame.nioBuffer(), readCount, heap);
        RequestHead head = RequestHead.read(reader);
        connection.rejectionReason(head.api()).ifPresent(why -> {
            throw new MalformedFrameException(why);
        });
        InFlightRequest request = begin(head, frame, connection);
        if (apis.serves(head.api().id, head.version()) || isReadable(head)) {
            AbstractRequest parsed = RequestBody.read(head, reader);
            long answerBytes = answerBytes(request, parsed.data());
            request.hold(
                    parsed,
                    heap.handOver(reader.readsDone(), answerBytes),
                    reader.handedOutSlices() ? frame.retain() : null);
            if (parsed.data() instanceof ApiVersionsRequestData versions) {
                connection.remember(versions);
            }
        } else if (head.api() == ApiKeys.API_VERSIONS) {
            heap.cancel();
            request.answerAsVersion0();
        } else {
            throw new MalformedFrameException(head.api() + " v" + head.version() + " is not served");
        }
        return request;
    }

    /**
     * Returns true if the API is served and this version can be parsed. An unsupported version then fails only its
     * request.
     */
    private boolean isReadable(RequestHead head) {
        return apis.find(head.api().id) != null
                && head.api() != ApiKeys.API_VERSIONS
                && head.api().isVersionSupported(head.version());
    }

    /**
     * Reserves and returns the heap that the response needs beyond the request's own reservation. If that can never
     * fit, the request is rejected.
     */
    private long answerBytes(InFlightRequest request, ApiMessage message) {
        if (ConnectionState.isSasl(request.head().api())) {
            return 0;
        }
        long bytes = Math.max(
                api(request).answerBytes(request.context(), message),
                listBytes(request.head().api()));
        if (!heap.canEverPay(bytes)) {
            request.refuse(bytes);
            return 0;
        }
        heap.payAnswer(bytes);
        return bytes;
    }

    /**
     * Estimates the heap for a list response. The estimate is capped, so a list that was too large once is tried again.
     */
    private long listBytes(ApiKeys api) {
        long maxBytes = memory.heap().capacityBytes() / 4;
        return Math.min(maxBytes, memory.responses().expectedHeapBytes(api, maxBytes));
    }

    /** Returns the response to ApiVersions of an unknown version. */
    ApiMessage refusal() {
        return ApiVersionsApi.unsupportedVersion(apis);
    }

    /** Calls the handler. An exception that it throws becomes a failed future. */
    Future<? extends ApiMessage> handle(InFlightRequest request, AbstractRequest parsed, ConnectionState connection) {
        if (request.refusedBytes() > 0) {
            return Future.failedFuture(new PolicyViolationException("the answer would take about "
                    + (request.refusedBytes() >> 20)
                    + " MiB of heap, more than the broker has: ask for less at once, or raise its heap"));
        }
        RequestHead head = request.head();
        if (!apis.serves(head.api().id, head.version())) {
            return Future.failedFuture(new UnsupportedVersionException(head.api().name + " v" + head.version()
                    + " is not served; ApiVersions lists the versions that are"));
        }
        try {
            if (ConnectionState.isSasl(request.head().api())) {
                return connection.authenticator().handle(request.context(), parsed.data());
            }
            return call(request, parsed.data());
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    private Future<? extends ApiMessage> call(InFlightRequest request, ApiMessage message) {
        return api(request).handle(request.context(), message);
    }

    @SuppressWarnings("unchecked") // the registry holds each handler under the key of its request class
    private KafkaApi<ApiMessage> api(InFlightRequest request) {
        KafkaApi<ApiMessage> api =
                (KafkaApi<ApiMessage>) apis.find(request.head().api().id);
        if (api == null) {
            throw new IllegalStateException("no handler for " + request.head().api());
        }
        return api;
    }
}
