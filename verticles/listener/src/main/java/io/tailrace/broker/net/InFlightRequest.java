// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBuf;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.protocol.RequestHead;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.jspecify.annotations.Nullable;

/**
 * A request between its arrival and its response. One event loop.
 *
 * <p>Holds the frame's memory only if the parsed request has slices of it: a fetch that waits half a minute must not keep a read buffer.
 */
final class InFlightRequest {

    private final RequestHead head;
    private final RequestContext context;
    private final int frameBytes;
    private final long startedNanos;
    private long heapBytes;
    private long refusedBytes;
    private short bodyVersion;
    private @Nullable ByteBuf frame;
    private @Nullable AbstractRequest request;
    private @Nullable EncodedResponse encoded;
    private boolean answered;
    private boolean bareToken;
    private long loopNanos;

    InFlightRequest(RequestHead head, RequestContext context, int frameBytes, long startedNanos) {
        this.head = head;
        this.context = context;
        this.frameBytes = frameBytes;
        this.startedNanos = startedNanos;
        this.bodyVersion = head.version();
    }

    RequestHead head() {
        return head;
    }

    RequestContext context() {
        return context;
    }

    int frameBytes() {
        return frameBytes;
    }

    long startedNanos() {
        return startedNanos;
    }

    /** Adds time that the event loop spent on this request. */
    void worked(long nanos) {
        loopNanos += nanos;
    }

    /** Returns the time that the event loop spent on this request. */
    long loopNanos() {
        return loopNanos;
    }

    /** Keeps the parsed request and the buffer that it refers to until the response is ready. */
    void hold(AbstractRequest parsed, long heapTaken, @Nullable ByteBuf memory) {
        request = parsed;
        heapBytes = heapTaken;
        frame = memory;
    }

    /** Returns the heap that is reserved for the request and its response. */
    long heapBytes() {
        return heapBytes;
    }

    /** Marks the request as rejected, because its response would need this much heap. */
    void refuse(long answerBytes) {
        refusedBytes = answerBytes;
    }

    /** Returns the heap that the response of a rejected request would need, or 0 if the request is accepted. */
    long refusedBytes() {
        return refusedBytes;
    }

    @Nullable
    AbstractRequest request() {
        return request;
    }

    /** Releases the request's memory after its handler has finished. */
    void end() {
        request = null;
        if (frame != null) {
            frame.release();
            frame = null;
        }
    }

    /**
     * Sets the response. It is already encoded, so it holds no heap objects while it waits for earlier responses.
     *
     * @param response null if the request gets no response
     */
    void answer(@Nullable EncodedResponse response) {
        end();
        encoded = response;
        answered = true;
    }

    /** Responds in version 0, which every client can read. This is for a request of an unknown version. */
    void answerAsVersion0() {
        bodyVersion = 0;
    }

    /**
     * Marks the request as a raw SASL token, which follows SaslHandshake version 0. Its response has no header either.
     */
    void answerAsBareToken() {
        bareToken = true;
    }

    boolean isBareToken() {
        return bareToken;
    }

    /**
     * Returns true if the error in {@code response} can only be reported by closing the connection. A bare token has no
     * error field, and clients take any error of SaslAuthenticate as final.
     */
    boolean isReportedByClosing(ApiMessage response) {
        return response instanceof SaslAuthenticateResponseData sasl
                && (bareToken
                        ? sasl.errorCode() != Errors.NONE.code()
                        : sasl.errorCode() == Errors.NETWORK_EXCEPTION.code());
    }

    /** Returns the version in which the response is encoded. */
    short bodyVersion() {
        return bodyVersion;
    }

    boolean isAnswered() {
        return answered;
    }

    /** Transfers the response to the caller. Returns null if there is none, or if it was taken before. */
    @Nullable
    EncodedResponse takeResponse() {
        EncodedResponse response = encoded;
        encoded = null;
        return response;
    }
}
